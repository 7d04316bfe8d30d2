import assert from 'node:assert/strict';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance, InstanceDeviceNic } from '../../../src/api/generated/instance.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { instances, networks } from '../../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { hostOfCidr } from '../../../src/base/net/subnets.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { addressOf, buildImage, buildList, readContainers } from './instances.ts';

/** A container as tests of networks use it. */
export interface Guest {
  readonly name: string;
  readonly namespace: string;
  readonly address: string;
  /** A shell line, with its own programs and resolver. */
  run(line: string): Promise<CommandResult>;
  /** A program of this machine, in its network. */
  runOurs(...command: readonly string[]): Promise<CommandResult>;
}

export interface DesiredGuest {
  readonly name: string;
  readonly namespace?: string;
  readonly member: string;
  readonly nic: InstanceDeviceNic;
  /** With the subnet's size. It is set inside, where the network gives none. */
  readonly ownAddress?: string | undefined;
}

export async function applyNetwork(
  cluster: TestCluster,
  name: string,
  spec: Network['spec'],
): Promise<Network> {
  await cluster.apply({ apiVersion: musterApiVersion, kind: 'Network', metadata: { name }, spec });
  return eventually(`network ${name}`, 60_000, async () => {
    const network = await cluster.get(networks, name);
    const ready = findCondition(network.status, 'Ready');
    assert(
      ready?.status === 'True' && ready.observedGeneration === network.metadata.generation,
      JSON.stringify(network.status),
    );
    return network;
  });
}

export function buildGuest({ name, namespace = 'default', member, nic }: DesiredGuest): Instance {
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'local' } },
    eth0: { type: 'nic', nic },
  } as const;
  const spec = { image: 'busybox', profiles: [], placement: { member }, devices };
  return { apiVersion: musterApiVersion, kind: 'Instance', metadata: { name, namespace }, spec };
}

/** Answers when each runs on its member and has an address. */
export async function launchGuests<const DesiredNetworks extends readonly DesiredGuest[]>(
  cluster: TestCluster,
  requests: DesiredNetworks,
) {
  await cluster.apply(buildList(requests.map(buildGuest)));
  const guests = await Promise.all(requests.map((desired) => findGuest(cluster, desired)));
  return guests as { [Index in keyof DesiredNetworks]: Guest }; // one for each
}

export function findGuest(
  cluster: TestCluster,
  { name, namespace = 'default', member, ownAddress }: Omit<DesiredGuest, 'nic'>,
): Promise<Guest> {
  return eventually(`${name} on ${member}`, 90_000, async () => {
    const instance = await cluster.get(instances, name, { namespace });
    const { status } = instance;
    assert(
      isTrue(status, 'Ready') && status?.member === member && status.move === undefined,
      JSON.stringify(status),
    );
    const init = (await readContainers(cluster.lab.member(Number(member.slice(1)))))[`${namespace}_${name}`];
    const pid = init?.split('@')[0] ?? assert.fail(`${name} does not run`);
    const enter = (words: readonly string[]) =>
      tryCommand('nsenter', ['-t', pid, '-n', ...words], { timeoutMs: 30_000 });
    if (ownAddress !== undefined) await enter(['ip', 'addr', 'replace', ownAddress, 'dev', 'eth0']);
    return {
      name,
      namespace,
      address: ownAddress === undefined ? addressOf(instance) : hostOfCidr(ownAddress),
      run: (line) => enter(['-m', '-p', '-r', '-w', '/bin/sh', '-c', `PATH=/bin:/sbin:/usr/bin; ${line}`]),
      runOurs: (...command) => enter(command),
    };
  });
}

export async function reaches(from: Guest, to: string): Promise<boolean> {
  return (await from.run(`ping -c1 -W1 ${to}`)).code === 0;
}

export function untilReaches(from: Guest, to: string, timeoutMs = 20_000): Promise<void> {
  return eventually(`answer of ${to} to ${from.name}`, timeoutMs, async () => {
    const { code, stdout, stderr } = await from.run(`ping -c1 -W1 ${to}`);
    assert.equal(code, 0, stdout + stderr);
  });
}

/** With the busybox image in it. */
export async function addNamespace(cluster: TestCluster, namespace: string): Promise<void> {
  await cluster.kubectl(['create', 'namespace', namespace]);
  const [from = '', to = ''] = ['default', namespace].map(
    (directory) => `${cluster.lab.member(1).dataDirectory}/import/${directory}`,
  );
  await tryCommand('cp', ['-rT', from, to]);
  await cluster.apply({ ...buildImage('busybox'), metadata: { name: 'busybox', namespace } });
}

/** What networks make on the members' hosts, as one text that is the same again when they are gone. */
export async function describeHosts(cluster: TestCluster): Promise<string> {
  const script = `ip -brief link | cut -d' ' -f1 | sort; nft list tables | sort; ip route; ip -6 route; ls "$0/networks" "$0/records/networks"
    for pid in $(ip netns pids "$1"); do grep -xE "dnsmasq|knotd" /proc/$pid/comm; done 2>/dev/null; true`;
  const members = await cluster.lab.listMembers();
  const found = await Promise.all(
    members.map((member) =>
      cluster.onHost(member, ['sh', '-c', script, member.dataDirectory, member.namespace]),
    ),
  );
  return found.map(({ stdout }) => stdout).join('\n');
}
