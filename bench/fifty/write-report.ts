import { availableParallelism } from 'node:os';

import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { voterWeight } from './cpu-shares.ts';
import { roles } from './large-cluster.ts';
import { aftermathMs, type Kill } from './measure-kill.ts';
import type { NetworkFigures } from './measure-network.ts';

export interface Run {
  readonly system: string;
  readonly count: number;
  readonly kills: readonly Kill[];
  readonly joinedMs?: number;
  readonly network?: NetworkFigures | undefined;
}

export function describeRuns(runs: readonly Run[]): string {
  return `# Large clusters

Written by \`npm run bench:fifty\` on ${new Date().toISOString().slice(0, 10)}. All members share one host with ${availableParallelism()} CPUs, each in its own network namespace and cgroup.
They have equal CPU weights, except that a voter has ${voterWeight} times as much. Muster's host agents use the \`sim\` drivers. Clusters of this size on separate hosts are not tested.
[ADR 254](../adr/0254-keep-spares-at-their-hubs-through-an-election.md) has the design, and [Placement](../how-to/placement.md#how-far-one-cluster-goes) what still grows with the cluster.

## Losing a member

A daemon is killed with SIGKILL. Writes have resumed when one through a voter and one through a random spare have succeeded; a refused write is retried after 20 ms.
Meanwhile every member is asked for a read that needs the leader. The member is started again before the next kill.

${formatMarkdownTable(['system', 'members', 'killed', 'writes resume, ms, each kill', 'median', 'every member answers, median ms'], runs.flatMap(listKillRows))}

${listRatios(runs).join('\n')}

## What a change of leader costs

Per member, from the kill until ${aftermathMs / 1_000} s after every member has answered, including its idle work; the median of all kills.
A handshake is a TCP connection that the member opened or accepted. The leader is the new one.

${formatMarkdownTable(['system', 'members', 'role', 'CPU ms', 'handshakes', 'kB received'], runs.flatMap(listCostRows))}

## Joining, idling and a new network

All hosts but the first run \`musterd join\` at once. The time ends when all are online, with their roles and the default pool and network.
Memory is PSS. The last two columns are medians of three new bridges; the bytes are those at a spare's NIC, without its idle traffic.

${formatMarkdownTable(['members', 'joined, s', 'idle cores', 'MB per member', 'network ready, ms', 'kB per member for it'], runs.flatMap(listNetworkRows))}
`;
}

function listKillRows({ system, count, kills }: Run): string[][] {
  return [...Map.groupBy(kills, ({ role }) => role)].map(([role, own]) => [
    system,
    String(count),
    role,
    own.map(({ writesMs }) => formatFigure(writesMs)).join(' · '),
    formatFigure(medianOf(own.map(({ writesMs }) => writesMs))),
    formatFigure(medianOf(own.map(({ everyMemberMs }) => everyMemberMs))),
  ]);
}

function listCostRows(run: Run): string[][] {
  const costs = listLeaderKills(run).flatMap((kill) => kill.costs);
  return roles.flatMap((role) => {
    const own = costs.filter((cost) => cost.role === role);
    const figures = [
      own.map((one) => one.cpuMs),
      own.map((one) => one.handshakes),
      own.map((one) => one.receivedBytes / 1_000),
    ];
    return own.length === 0
      ? []
      : [[run.system, String(run.count), role, ...figures.map((values) => formatFigure(medianOf(values)))]];
  });
}

function listNetworkRows(run: Run): string[][] {
  const { count, joinedMs = Number.NaN, network } = run;
  if (network === undefined) return [];
  const readyMs = medianOf(network.networks.map((one) => one.readyMs));
  const figures = [
    joinedMs / 1_000,
    network.idleCores,
    network.idleBytes / 1e6 / count,
    readyMs,
    networkBytesOf(run) / 1_000,
  ];
  return [[String(count), ...figures.map(formatFigure)]];
}

/** Compares the runs with the targets. A ratio is left out if one of its runs was not made. */
function listRatios(runs: readonly Run[]): string[] {
  const find = (count: number, isMuster = true): Run | undefined =>
    runs.find((run) => run.count === count && (run.system === 'Muster') === isMuster);
  const pausesOf = (run: Run | undefined): number[] => listLeaderKills(run).map(({ writesMs }) => writesMs);
  const ratios = [
    [
      'The slowest failover with 50 members ÷ the median with 3',
      Math.max(...pausesOf(find(50))) / medianOf(pausesOf(find(3))),
      2,
    ],
    [
      'The median failover with 25 members ÷ that of LXD',
      medianOf(pausesOf(find(25))) / medianOf(pausesOf(find(25, false))),
      0.5,
    ],
    [
      'The bytes for a new network with 50 members ÷ 10',
      networkBytesOf(find(50)) / networkBytesOf(find(10)),
      6,
    ],
  ] as const;
  return ratios
    .filter(([, ratio]) => Number.isFinite(ratio))
    .map(([what, ratio, target]) => `- ${what}: **${ratio.toFixed(2)}**. The target is at most ${target}.`);
}

function listLeaderKills(run: Run | undefined): readonly Kill[] {
  return run?.kills.filter(({ role }) => role === 'leader') ?? [];
}

function networkBytesOf(run: Run | undefined): number {
  return medianOf(run?.network?.networks.map(({ receivedBytes }) => receivedBytes) ?? []);
}
