// `npm run bench:drift`: how soon a member repairs what another program has changed [--samples 3] [--instances 20] [--idle-seconds 200] [--out FILE].
import { writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

import { readFlags } from '../scripts/read-flags.ts';
import { findPreviousRelease } from '../test/support/bare-hosts/previous-release.ts';
import { startTestCluster, type TestCluster } from '../test/support/cluster.ts';
import { runOnHost } from '../test/support/drift/host-facts.ts';
import { applyImage } from '../test/support/workloads/instances.ts';
import { applyNetwork, launchGuests, type Guest } from '../test/support/workloads/networks.ts';
import { medianOf } from './kit/latencies.ts';
import { formatMarkdownTable } from './kit/markdown-table.ts';
import { findPrograms, sampleProcesses } from './kit/sample-processes.ts';

const flags = readFlags({
  samples: { type: 'string', default: '3' },
  instances: { type: 'string', default: '20' },
  'idle-seconds': { type: 'string', default: '200' },
  out: { type: 'string', default: 'docs/benchmarks/drift.md' },
});
const giveUpSeconds = 10;
const maxIdleRatio = 1.1;
const loadAverage = (loadavg()[0] ?? 0).toFixed(2);
const previous = await findPreviousRelease();
if (previous === undefined) throw new Error('this checkout lacks the previous release');

interface System {
  readonly cluster: TestCluster;
  readonly guests: readonly Guest[];
}

await using stack = new AsyncDisposableStack();

async function startSystem(name: string, program?: readonly string[]): Promise<System> {
  const cluster = stack.adopt(
    await startTestCluster({ name, members: 2, runtime: () => program && { program } }),
    (one) => one.remove(),
  );
  await applyImage(cluster);
  await applyNetwork(cluster, 'wide', { type: 'bridge', bridge: { mode: 'vxlan' } });
  const wanted = Array.from({ length: Number(flags.instances) }, (_, at) => ({
    name: `c${at}`,
    member: 'n1',
    nic: { network: 'wide' },
  }));
  return { cluster, guests: await launchGuests(cluster, wanted) };
}

/** Returns the percentage of one core that both hosts' programs use, with the commands that they run. */
async function measureIdle({ cluster }: System): Promise<number> {
  const pids = (await findPrograms(await cluster.lab.listMembers())).map(({ pid }) => pid);
  const read = (): Promise<number> =>
    sampleProcesses(pids).then((usage) => usage.cpuSeconds + usage.childrenCpuSeconds);
  const before = await read();
  await delay(Number(flags['idle-seconds']) * 1_000);
  return (100 * ((await read()) - before)) / Number(flags['idle-seconds']);
}

/** Returns the seconds of each run from the change until `check` succeeds on that member. Stops at the first that gives up. */
async function measureRepair(
  { cluster }: System,
  change: string,
  check: string,
  member: number,
): Promise<readonly number[]> {
  const runs: number[] = [];
  while (runs.length < Number(flags.samples)) {
    const startMs = performance.now();
    await runOnHost(cluster, change);
    const { code } = await cluster.onHost(cluster.lab.member(member), [
      'timeout',
      `${giveUpSeconds}`,
      'sh',
      '-c',
      check,
    ]);
    if (code !== 0) return [Infinity];
    runs.push((performance.now() - startMs) / 1_000);
    await delay(3_000);
  }
  return runs;
}

async function measureRepairs(system: System): Promise<readonly (readonly number[])[]> {
  const tables = (await runOnHost(system.cluster, 'nft list tables | wc -l')).trim();
  const pings = system.guests.map(({ address }) => `until ping -c1 -W0.1 ${address}; do :; done`).join('; ');
  return [
    await measureRepair(
      system,
      'nft flush ruleset',
      `until [ $(nft list tables | wc -l) = ${tables} ]; do sleep 0.02; done`,
      1,
    ),
    await measureRepair(system, 'ip link delete $(ip -br link show type vxlan | cut -d" " -f1)', pings, 2),
    await measureRepair(system, 'ip link delete wide', pings, 2),
  ];
}

function formatRuns(runs: readonly number[] = []): string {
  return runs.includes(Infinity)
    ? `over ${giveUpSeconds}`
    : `${medianOf(runs).toFixed(2)} (${Math.max(...runs).toFixed(2)})`;
}

const systems = [
  await startSystem('bdrift'),
  await startSystem('bdrifto', [`${previous}/build/bin/musterd`]),
] as const;
// The work that follows a start has ended by then.
await delay(60_000);
const [idle = 0, idleBefore = 0] = await Promise.all(systems.map(measureIdle));
const own = await measureRepairs(systems[0]);
const before = await measureRepairs(systems[1]);
const goals = [
  ['`nft flush ruleset`, until all tables are back', 1],
  ['the tunnel is deleted, until all instances respond', 3],
  ['the bridge is deleted, until all instances respond', 3],
] as const;
if (idle > maxIdleRatio * idleBefore || goals.some(([, limit], at) => Math.max(...(own[at] ?? [])) > limit))
  process.exitCode = 1;
const rows = [
  ...goals.map(([what, limit], at) => [
    `${what}, s`,
    formatRuns(own[at]),
    formatRuns(before[at]),
    `${limit}`,
  ]),
  [
    'idle CPU of both hosts, % of a core',
    idle.toFixed(2),
    idleBefore.toFixed(2),
    (maxIdleRatio * idleBefore).toFixed(2),
  ],
];
const page = `# Repairs of a host

Written by \`npm run bench:drift\`; ${availableParallelism()} cores, load average ${loadAverage} at the start. Two members share a VXLAN network, and one runs ${flags.instances} BusyBox containers, which the other pings.
The peer is the previous release, in the same run. Times are the median of ${flags.samples} runs, with the longest in brackets. CPU is measured for ${flags['idle-seconds']} s. The command exits with 1 if a limit is exceeded.

${formatMarkdownTable(['', 'Muster', 'previous release', 'limit'], rows)}
`;
await writeFile(flags.out, page);
console.log(page);
