import assert from 'node:assert/strict';

import { provideImage } from '../../scripts/demo/demo-lab.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { describeHub, describeNetwork } from '../../scripts/lab/spec.ts';
import type { NetworkSpec } from '../../src/api/generated/network.ts';
import { musterApiVersion } from '../../src/api/meta.ts';
import { testUsers } from '../support/ceph/ceph-users.ts';
import { startCeph, testFileSystem, type TestCeph } from '../support/ceph/ceph.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { waitForMembers } from '../support/cluster.ts';
import { addWorld, waitForDatabases } from '../support/clusters/ovn-cluster.ts';
import { applyImage, buildList } from '../support/workloads/instances.ts';
import { importMachineImage } from '../support/workloads/machines.ts';
import { memberCount, type Stage } from './stage.ts';

/** The first three octets of a segment inside each host: a bridge of its own, which is `.1`. */
export const hostSegment = '192.0.2';

/** What the release before has to carry. */
export async function furnishBasics({ cluster, canary }: Stage): Promise<void> {
  await provideImage(cluster.lab.member(1).dataDirectory);
  await waitForMembers(cluster, memberCount);
  await applyImage(cluster);
  await runMuster(cluster, ['cluster', 'set', 'cluster.offline_threshold=20', 'cluster.healing_threshold=1']);
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'canary' },
    stringData: { canary },
  });
}

/** It is on no member, and so suffers from their faults only through its clients. */
export function startSoakCeph({ cluster }: Stage): Promise<TestCeph> {
  const address = `${describeNetwork(cluster.lab.spec)}.1`;
  return startCeph({ name: 'soak', address, osds: 1, hasFileSystem: true });
}

/** Each storage driver and type of network that needs no module of the kernel, and an image of a VM. */
export async function furnishAll(stage: Stage, { configFile }: TestCeph): Promise<void> {
  const { cluster } = stage;
  const hub = describeHub(cluster.lab.spec);
  const bridge = `ip link add their0 up address 02:00:00:00:00:01 type bridge; ip addr add ${hostSegment}.1/24 dev their0`;
  for (const member of await cluster.lab.listMembers()) {
    assert.equal((await cluster.onHost(member, ['sh', '-ec', bridge])).code, 0);
    const cable = `link add ${member.name}spare master ${hub.bridge} up type veth peer name spare0 netns ${member.namespace}`;
    await runCommand('ip', ['-n', hub.namespace, ...cable.split(' ')]);
  }
  await addWorld(cluster);
  const routes = [`${describeNetwork(cluster.lab.spec)}.192/27`];
  const networks: Readonly<Record<string, NetworkSpec>> = {
    vxlan: { type: 'bridge', bridge: { mode: 'vxlan' } },
    fan: { type: 'bridge', bridge: { mode: 'fan' }, ipv4: { address: '100.64.0.1/16' } },
    ovn: { type: 'ovn' },
    macvlan: { type: 'macvlan', parent: 'eth0' },
    port: { type: 'host-bridge', parent: 'their0' },
    routed: { type: 'routed', parent: 'eth0', grants: [{ instances: ['*'], routes }] },
    physical: { type: 'physical', parent: 'spare0', unfilteredInstances: ['*'] },
  };
  const pools = {
    // Without its room, a full disk leaves the instances on it read-only until a person restarts them.
    btrfs: { driver: 'btrfs', size: '2GiB', btrfs: { preallocate: true } },
    ceph: { driver: 'ceph', ceph: { configFile, user: testUsers.ceph, client: 'Userspace' } },
    cephfs: { driver: 'cephfs', cephfs: { configFile, user: testUsers.cephfs, fileSystem: testFileSystem } },
  };
  const list = buildList([...buildEach('Network', networks), ...buildEach('StoragePool', pools)]);
  await stage.insist('networks and pools', (_api, _signal, member) => cluster.apply(list, { member }));
  await importMachineImage(cluster);
  const wait = ['wait', '--for=condition=Ready', 'networks,storagepools', '--all', '--timeout=5m'];
  await cluster.kubectl(wait, { timeoutMs: 6 * 60_000 });
  await waitForDatabases(cluster, 3);
}

function buildEach(kind: string, specs: Readonly<Record<string, object>>): readonly object[] {
  return Object.entries(specs).map(([name, spec]) => ({
    apiVersion: musterApiVersion,
    kind,
    metadata: { name },
    spec,
  }));
}
