// `npm run bench:network`: each kind of network beside the kernel's plain links, into docs/benchmarks/network.md. --quick only prints,
// and --encryption measures only the encrypted tunnels.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { readFlags } from '../scripts/read-flags.ts';
import type { Network } from '../src/api/generated/network.ts';
import { instances } from '../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../src/api/meta.ts';
import { systemNamespace } from '../src/api/names.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { retry } from '../test/support/retry.ts';
import { applyImage, buildList } from '../test/support/workloads/instances.ts';
import { applyNetwork, buildGuest, launchGuests } from '../test/support/workloads/networks.ts';
import { time } from './systems/system.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';
import { measureEncryption } from './network/encryption.ts';
import { measurePath, type End, type PathSample } from './network/measure-path.ts';
import { buildPlainPaths } from './network/plain-paths.ts';

interface Kind {
  readonly title: string;
  readonly network: string;
  readonly spec: Network['spec'];
  /** Where the network gives no addresses: the first three octets of those that the NICs take. */
  readonly own?: string;
}

const { quick, encryption: isOnlyEncryption } = readFlags({
  quick: { type: 'boolean', default: false },
  encryption: { type: 'boolean', default: false },
});
const [rounds, seconds] = quick ? [1, 1] : [3, 2];
const owners = 4;
const nicsEach = 25;
const vxlan = { type: 'bridge', bridge: { mode: 'vxlan' } } as const;
const kinds: readonly Kind[] = [
  { title: 'bridge', network: 'plain', spec: { type: 'bridge' } },
  { title: 'bridge, vxlan', network: 'fabric', spec: vxlan },
  { title: 'bridge, vxlan, an ACL', network: 'guarded', spec: { ...vxlan, acls: ['some'] } },
  { title: 'macvlan', network: 'direct', spec: { type: 'macvlan', parent: 'eth0' }, own: '198.18.1' },
  {
    title: 'host-bridge',
    network: 'theirs',
    spec: { type: 'host-bridge', parent: 'their0' },
    own: '198.18.2',
  },
  { title: 'ovn', network: 'virtual', spec: { type: 'ovn' } },
];

const page = path.join(import.meta.dirname, '../docs/benchmarks/network.md');
const encryption = await measureEncryption(3 * rounds, seconds);
if (isOnlyEncryption) {
  console.log(encryption);
  const [others] = (await readFile(page, 'utf8')).split('\n## Encrypted tunnels');
  if (!quick) await writeFile(page, `${others ?? ''}\n${encryption}`);
  process.exit();
}

const cluster = await startTestCluster({ name: 'bnet', members: 2 });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
await applyImage(cluster);
const rules = [{ action: 'Allow' }];
await cluster.apply({
  apiVersion,
  kind: 'NetworkACL',
  metadata: { name: 'some', namespace: systemNamespace },
  spec: { ingress: { rules }, egress: { rules } },
});
const plain = await buildPlainPaths(cluster);
const paths = new Map<string, readonly [End, End]>([
  ['within: plain veth', plain.veth],
  ['within: plain bridge', plain.bridge],
  ['between: the members’ own wire', plain.wire],
]);

for (const { title, network, spec, own } of kinds) {
  console.log(`setting up ${title}`);
  await applyNetwork(cluster, network, spec);
  const guests = await launchGuests(
    cluster,
    ['n1', 'n1', 'n2'].map((member, index) => ({
      name: `${network}-${index}`,
      member,
      nic: { network },
      ownAddress: own && `${own}.${index + 1}/24`,
    })),
  );
  const [first, near, far] = guests;
  assert(first !== undefined && near !== undefined && far !== undefined);
  paths.set(`within: ${title}`, [first, near]);
  if (network !== 'plain') paths.set(`between: ${title}`, [first, far]);
}

// These two have no row of a hundred NICs: each NIC takes an address that it names, or a whole interface.
const labSubnet = cluster.lab.member(1).ipAddress.replace(/\.\d+$/, '');
await applyNetwork(cluster, 'behind', {
  type: 'routed',
  parent: 'eth0',
  grants: [{ instances: ['*'], routes: [`${labSubnet}.128/28`] }],
});
await applyNetwork(cluster, 'lent', { type: 'physical', parent: 'spare0', unfilteredInstances: ['*'] });
const routed = (member: string, last: number) => {
  const ipv4Address = `${labSubnet}.${last}`;
  return {
    name: `routed-${last}`,
    member,
    nic: { network: 'behind', ipv4Address },
    ownAddress: `${ipv4Address}/32`,
  };
};
const lent = (number: number) => ({
  name: `lent-${number}`,
  member: `n${number}`,
  nic: { network: 'lent' },
  ownAddress: `198.18.3.${number}/24`,
});
const [here, beside, there, left, right] = await launchGuests(cluster, [
  routed('n1', 129),
  routed('n1', 130),
  routed('n2', 131),
  lent(1),
  lent(2),
]);
// The image's DHCP client has cleared it.
for (const guest of [here, beside, there])
  await guest.run('ip route replace default via 169.254.0.1 dev eth0 onlink');
paths
  .set('within: routed', [here, beside])
  .set('between: routed', [here, there])
  .set('between: physical, on a wire of its own', [left, right]);

// In turns, so that whatever else the machine does hits all alike.
const samples = new Map<string, PathSample[]>();
for (let round = 1; round <= rounds; round += 1) {
  console.log(`round ${round} of ${rounds}`);
  for (const [title, [from, to]] of paths)
    samples.set(title, [...(samples.get(title) ?? []), await measurePath(from, to, seconds)]);
}

function formatPaths(where: string, peer: string): string {
  const median = (title: string, field: keyof PathSample) =>
    medianOf((samples.get(title) ?? []).map((one) => one[field]));
  const rows = [...paths.keys()]
    .filter((title) => title.startsWith(where))
    .map((title) => {
      const megabits = median(title, 'megabits');
      const figures = [
        megabits,
        (100 * megabits) / median(where + peer, 'megabits'),
        median(title, 'roundTripUs'),
      ];
      return [title.slice(where.length), ...figures.map(formatFigure)];
    });
  return formatMarkdownTable(['', 'Mbit/s', `% of ${peer}`, 'round trip, µs'], rows);
}

/** From the request until containers with so many NICs run. */
async function timeLaunch(network: string, count: number): Promise<number> {
  const nics = Array.from(
    { length: count },
    (_none, index) => [`eth${index}`, { type: 'nic', nic: { network } }] as const,
  );
  const many = Array.from({ length: owners }, (_none, index) => {
    const guest = buildGuest({ name: `many-${index}`, member: 'n1', nic: { network } });
    return {
      ...guest,
      spec: { ...guest.spec, devices: { ...guest.spec.devices, ...Object.fromEntries(nics) } },
    };
  });
  const ms = await time(async () => {
    await cluster.apply(buildList(many));
    await retry(
      async () => {
        assert.deepEqual(
          (await cluster.list(instances))
            .filter(({ status }) => status?.state !== 'Running')
            .map(({ status }) => status?.conditions),
          [],
        );
      },
      300_000,
      150,
    );
  });
  await cluster.kubectl(['delete', 'instances', ...many.map(({ metadata }) => metadata.name)], {
    timeoutMs: 300_000,
  });
  return ms;
}

const plugged = [
  ['plain veth, by one `ip -batch`', '', '', formatFigure((await time(() => plain.plugMany(100))) / 100)],
];
for (const { title, network } of kinds) {
  console.log(`100 NICs: ${title}`);
  const few = await timeLaunch(network, 1);
  const all = await timeLaunch(network, nicsEach);
  plugged.push([title, ...[few, all, (all - few) / (owners * (nicsEach - 1))].map(formatFigure)]);
}

const report = `# Networks compared with plain Linux links

Written by \`npm run bench:network\`. Two members in network namespaces of one host, so every path is limited by the CPU and not by a physical link.
One TCP stream for ${seconds} s and a hundred pings between two containers; the median of ${rounds} rounds, taken in turns. Ports of bridges and of OVN are bound to their addresses.
OVN runs on the userspace datapath where the kernel lacks Open vSwitch, so its figures do not predict those of the kernel datapath.

## Within a member

${formatPaths('within: ', 'plain bridge')}

## Between members

${formatPaths('between: ', 'the members’ own wire')}

## Setting up 100 NICs

Milliseconds until ${owners} containers on one member run, with one NIC each and with ${nicsEach}; one sample.

${formatMarkdownTable(['', `${owners} NICs`, '100 NICs', 'per NIC'], plugged)}

On ${availableParallelism()} CPUs; the host's load average at the end was ${(loadavg()[0] ?? 0).toFixed(1)}.

${encryption}`;
console.log(`\n${report}`);
if (!quick) await writeFile(page, report);
