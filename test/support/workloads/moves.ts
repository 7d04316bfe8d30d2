import assert from 'node:assert/strict';
import path from 'node:path';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import {
  instances,
  members,
  snapshots,
  storageVolumes,
  trashItems,
} from '../../../src/api/generated/resources.ts';
import { isStrayItem, readTrashDiskName } from '../../../src/api/storage/trash.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from './instances.ts';
import { runMuster } from '../clients/run-muster.ts';
import { listDirectory } from '../../../src/hostagent/exec/list-directory.ts';

/** The image, and the pool `fast` on btrfs beside `local`. */
export async function prepareMoves(cluster: TestCluster): Promise<void> {
  const spec = { driver: 'btrfs', size: '1GiB' };
  await cluster.apply({
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'StoragePool',
    metadata: { name: 'fast' },
    spec,
  });
  await applyImage(cluster);
  await cluster.kubectl(['wait', '--for=condition=Ready', 'storagepool/fast', '--timeout=60s']);
}

export function runInside(cluster: TestCluster, name: string, script: string): Promise<string> {
  return runMuster(cluster, ['exec', name, '--', 'sh', '-ec', script]);
}

/** An instance that writes each start and each shutdown into `/diary`: a move that loses its last write shows there. */
export async function launchDiarist(
  cluster: TestCluster,
  name: string,
  member: string,
  pool: string,
): Promise<void> {
  const root = { type: 'disk', disk: { path: '/', pool } } as const;
  await cluster.apply(buildInstance(name, { placement: { member }, devices: { root } }));
  await waitUntilReady(cluster, [name]);
  const lines = '-e "1i ::sysinit:echo start >>/diary" -e "1i ::shutdown:echo stop >>/diary"';
  await runInside(cluster, name, `echo start >/diary; sed -i ${lines} /etc/inittab; kill -HUP 1`);
}

/** What the hosts have of an instance or a volume, as `member/folder/entry`. */
export async function findTraces(cluster: TestCluster, name: string): Promise<readonly string[]> {
  const directories = [
    'instances',
    'machines',
    'records/instances',
    'records/ids',
    'records/standbys',
    'records/volumes',
    'pools/local/instances',
    'pools/fast/instances',
  ];
  const found: string[] = [];
  const inTrash = (await cluster.list(trashItems))
    .filter((item) => !isStrayItem(item))
    .map(readTrashDiskName);
  for (const member of await cluster.lab.listMembers()) {
    for (const directory of directories) {
      const entries = await listDirectory(path.join(member.dataDirectory, directory));
      const own = entries.filter(
        (entry) =>
          new RegExp(`default_${name}(_|$)`).test(entry) && !inTrash.some((disk) => entry.includes(disk)),
      );
      found.push(...own.map((entry) => `${member.name}/${directory}/${entry}`));
    }
  }
  return found;
}

/** Waits until it is ready on the member with all its snapshots, and no host has anything else of it. */
export function waitUntilSettled(cluster: TestCluster, name: string, member: string): Promise<Instance> {
  return eventually(`${name} on ${member} alone`, 150_000, async () => {
    const instance = await cluster.get(instances, name);
    const { status } = instance;
    assert(
      status?.member === member && status.move === undefined && isTrue(status, 'Ready'),
      JSON.stringify(status),
    );
    await assertAllOn(cluster, name, member);
    assert.deepEqual(
      (await cluster.list(members)).flatMap((one) => one.status?.strays ?? []),
      [],
    );
    return instance;
  });
}

/** The same for a volume. */
export function waitUntilVolumeSettled(cluster: TestCluster, name: string, member: string): Promise<void> {
  return eventually(`volume ${name} on ${member} alone`, 60_000, async () => {
    const { status } = await cluster.get(storageVolumes, name);
    assert(
      status?.member === member && status.move === undefined && isTrue(status, 'Ready'),
      JSON.stringify(status),
    );
    await assertAllOn(cluster, name, member);
  });
}

async function assertAllOn(cluster: TestCluster, name: string, member: string): Promise<void> {
  const own = (await cluster.list(snapshots)).filter(({ spec }) => spec.of.name === name);
  for (const one of own)
    assert(one.status?.member === member && isTrue(one.status, 'Ready'), JSON.stringify(one));
  const traces = await findTraces(cluster, name);
  assert.deepEqual(
    traces.filter((trace) => !trace.startsWith(`${member}/`) || trace.includes('/.')),
    [],
  );
  assert.equal(traces.filter((trace) => trace.includes('@')).length, own.length, traces.join(' '));
}
