import assert from 'node:assert/strict';
import path from 'node:path';
import { findProcessesIn, sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeNamespacePrefix, type LabMember } from '../../../scripts/lab/spec.ts';
import type { InstanceDeviceNic } from '../../../src/api/generated/instance.ts';
import type { NetworkSpec } from '../../../src/api/generated/network.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { parseKey } from '../../../src/api/resource.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { applyImage, buildImage, buildList, readContainers } from '../workloads/instances.ts';

/** Beyond the uplink "world": a network namespace with its router, and a host. */
export const world = {
  ipv4: '198.51.100.9',
  ipv6: '2001:db8:100::9',
  uplink: {
    ovnRanges: ['198.51.100.100-198.51.100.199'],
    ipv4Gateway: '198.51.100.1/24',
    ipv6Gateway: '2001:db8:100::1/64',
  },
};

/** Members with the busybox image and the uplink "world". OVN starts with the first `applyOvnNetwork`. */
export function useOvnCluster({ prepare, ...options }: TestClusterOptions): () => TestCluster {
  return useTestCluster({
    ...options,
    async prepare(cluster) {
      await Promise.all([applyImage(cluster), addWorld(cluster)]);
      await prepare?.(cluster);
    },
  });
}

/** Each member gets an interface eth1 that leads there. The lab removes the namespace with its own. */
export async function addWorld(cluster: TestCluster): Promise<void> {
  const { ipv4, ipv6, uplink } = world;
  await runCommand('ip', ['netns', 'add', worldOf(cluster)]);
  const addresses = [
    `${ipv4}/24`,
    uplink.ipv4Gateway,
    `${ipv6}/64 nodad`,
    `${uplink.ipv6Gateway} nodad preferred_lft 0`,
  ];
  const wires = (await cluster.lab.listMembers()).map(
    ({ name, namespace }) => `ip link add ${name} master br0 up type veth peer name eth1 netns ${namespace}`,
  );
  const lines = [
    'ip link set lo up',
    'ip link add br0 address 02:00:00:00:99:01 up type bridge',
    ...addresses.map((one) => `ip addr add ${one} dev br0`),
    ...wires,
  ];
  await runIn(enterWorld(cluster), lines.join('\n'));
  await cluster.apply(buildNetworkObject('world', { type: 'physical', parent: 'eth1', uplink }));
}

export function buildNetworkObject(name: string, spec: Partial<NetworkSpec>): object {
  return {
    apiVersion: musterApiVersion,
    kind: 'Network',
    metadata: { name },
    spec: { type: 'ovn', ...spec },
  };
}

export async function applyOvnNetwork(
  cluster: TestCluster,
  name: string,
  spec: Partial<NetworkSpec> = {},
): Promise<void> {
  await cluster.apply(buildNetworkObject(name, spec));
  await waitForReady(cluster, `network/${name}`);
}

/** Until so many members run the databases, and each says that it is part of them. */
export async function waitForDatabases(cluster: TestCluster, count: number, member = 1): Promise<void> {
  await eventually(`${count} servers of OVN's databases`, 180_000, async () => {
    const { databases = [] } = (await cluster.get(clusters, 'cluster', { member })).status?.ovn ?? {};
    const reports = (await cluster.list(members, { member })).flatMap(
      ({ status }) => status?.ovn?.database ?? [],
    );
    assert.deepEqual(
      databases.map(({ since }) => reports.find((report) => report.since === since)?.servers.length),
      Array.from({ length: count }, () => count),
    );
  });
}

export interface Guest {
  /** `NAME` or `NAMESPACE/NAME` */
  readonly key: string;
  readonly member: number;
  readonly nic: InstanceDeviceNic;
  readonly labels?: Readonly<Record<string, string>>;
}

export function buildGuest({ key, member, nic, labels }: Guest): object {
  const root = { type: 'disk', disk: { path: '/', pool: 'local' } };
  return {
    apiVersion: musterApiVersion,
    kind: 'Instance',
    metadata: { namespace: 'default', ...parseKey(key), labels },
    spec: {
      image: 'busybox',
      profiles: [],
      placement: { member: `n${member}` },
      devices: { root, eth0: { type: 'nic', nic } },
    },
  };
}

/** Containers, all at once. */
export async function launchGuests(cluster: TestCluster, guests: readonly Guest[]): Promise<void> {
  await cluster.apply(buildList(guests.map(buildGuest)));
  for (const { key } of guests) {
    const { name, namespace = 'default' } = parseKey(key);
    await waitForReady(cluster, `instance/${name}`, namespace);
  }
}

export async function addNamespace(cluster: TestCluster, name: string, labels = {}): Promise<void> {
  const image = { ...buildImage('busybox'), metadata: { name: 'busybox', namespace: name } };
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  const imports = path.join(cluster.lab.member(1).dataDirectory, 'import');
  await runCommand('cp', ['-al', path.join(imports, 'default'), path.join(imports, name)]);
  await cluster.apply(image);
}

async function waitForReady(cluster: TestCluster, target: string, namespace = 'default'): Promise<void> {
  const wait = ['wait', '-n', namespace, '--for=condition=Ready', target, '--timeout=100s'];
  if ((await cluster.tryKubectl(wait, { timeoutMs: 110_000 })).code === 0) return;
  assert.fail(await cluster.kubectl(['get', '-n', namespace, target, '-o', 'jsonpath={.status}']));
}

/** A command that runs the rest of its line in the network namespace of a container, with the machine's own programs. */
export async function enterGuest(cluster: TestCluster, key: string): Promise<readonly string[]> {
  const { name, namespace = 'default' } = parseKey(key);
  const { status } = await cluster.get(instances, name, { namespace });
  const running = await readContainers(cluster.lab.member(Number(status?.member?.slice(1))));
  return ['nsenter', '--net', '--target', running[`${namespace}_${name}`]?.split('@')[0] ?? ''];
}

export function enterWorld(cluster: TestCluster): readonly string[] {
  return ['nsenter', `--net=/run/netns/${worldOf(cluster)}`];
}

export function runIn([program = '', ...args]: readonly string[], script: string): Promise<string> {
  return runCommand(program, [...args, 'sh', '-ec', script], { timeoutMs: 90_000 });
}

export async function answersPing(
  [program = '', ...args]: readonly string[],
  words: string,
): Promise<boolean> {
  return (
    await tryCommand(program, [...args, 'ping', '-n', '-c2', '-i0.3', '-W1', ...words.split(' ')])
  ).stdout.includes('bytes from');
}

export function ovnFile({ dataDirectory }: LabMember, name: string): string {
  return path.join(dataDirectory, 'ovn', name);
}

/** Asks the member's own server of the northbound database. */
export function askNorthbound(member: LabMember, ...words: readonly string[]): Promise<string> {
  return runCommand('ovn-nbctl', [
    '--no-leader-only',
    '--timeout=20',
    `--db=unix:${ovnFile(member, 'northbound.sock')}`,
    ...words,
  ]);
}

/** As a power cut: nothing of it answers, and nothing says goodbye. Answers what brings it back. */
export async function cutHost(cluster: TestCluster, member: LabMember): Promise<() => Promise<void>> {
  const cable = (state: string) =>
    Promise.all(
      ['hub', 'world'].map((side) =>
        runCommand('ip', [
          '-n',
          describeNamespacePrefix(cluster.lab.spec) + side,
          'link',
          'set',
          member.name,
          state,
        ]),
      ),
    );
  await cable('down');
  const processes = await findProcessesIn(member.namespace);
  for (const one of processes) await sendSignal(one, 'SIGKILL');
  for (const one of processes) await waitUntilGone(one, 10_000);
  return async () => {
    await cable('up');
    await cluster.lab.start(member);
  };
}

function worldOf({ lab }: TestCluster): string {
  return `${describeNamespacePrefix(lab.spec)}world`;
}
