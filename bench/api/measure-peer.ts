import { setTimeout as delay } from 'node:timers/promises';

import { stalledAfterMs } from '../../src/api/report-condition.ts';
import { startBenchCluster } from '../kit/bench-cluster.ts';
import { medianOf } from '../kit/latencies.ts';
import type { LoadResult } from '../kit/load.ts';
import { formatFigure } from '../kit/markdown-table.ts';
import { runLoad } from '../kit/run-load.ts';
import { takeTurns } from '../kit/take-turns.ts';
import { waitUntilIdle } from '../kit/wait-until-idle.ts';
import { createNamespaces, type InstanceTarget } from './instance-load.ts';
import { type ApiSystem, fetchKubeApiserver, startKubeApiserver } from './kube-apiserver.ts';
import { leaderTarget } from './measure-calls.ts';

export interface Turn extends LoadResult {
  /** Includes the work that follows the calls. */
  readonly cpuMsPerCall: number;
}

/** The `-plain` calls are on ConfigMaps, which no controller watches in either system. */
const calls = ['create', 'apply', 'create-plain', 'apply-plain'] as const;
export type PeerCall = (typeof calls)[number];

export interface PeerRow {
  readonly call: PeerCall;
  readonly clients: number;
  readonly ours: readonly Turn[];
  readonly theirs: readonly Turn[];
}

export interface PeerFigures {
  readonly peer: string;
  readonly rows: readonly PeerRow[];
}

// V8 takes thousands of calls to optimize the write path.
const warmTurnMs = 8_000;
const module = new URL('./instance-load.ts', import.meta.url);

/** Uses a cluster of its own, so that the created objects do not affect the other measurements. */
export async function measurePeer(
  { rounds, durationMs }: { readonly rounds: number; readonly durationMs: number },
  report: (line: string) => void,
): Promise<PeerFigures> {
  await fetchKubeApiserver(report);
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(await startBenchCluster({ name: 'bapi', members: 3, report }));
  const kube = await startKubeApiserver(stack, cluster);
  const muster: ApiSystem = {
    name: 'Muster',
    at: await leaderTarget(cluster),
    async readCpuSeconds() {
      const usages = await Promise.all(cluster.members.map((member) => cluster.usage(member)));
      return usages.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
    },
  };
  const systems = [muster, kube];
  for (const { at } of systems) await createNamespaces(at);

  async function runTurn(
    system: ApiSystem,
    target: Omit<InstanceTarget, 'at'>,
    clients: number,
    turnMs = durationMs,
  ): Promise<Turn> {
    const warmUpMs = 500;
    const before = await system.readCpuSeconds();
    const result = await runLoad(
      module,
      { ...target, at: system.at },
      { clients, durationMs: turnMs, warmUpMs },
    );
    if (result.failures > 0) throw new Error(`a call to ${system.name} failed: ${result.firstFailure}`);
    if (system === muster) {
      // Each new Instance is marked as Stalled after this time, which must not fall into a later turn.
      if (target.call === 'create') await delay(stalledAfterMs + 1_000);
      // The controllers begin when the burst has paused.
      await delay(500);
      await waitUntilIdle(cluster, report);
    }
    const calls = (result.perSecond * (turnMs + warmUpMs)) / 1_000;
    return { ...result, cpuMsPerCall: (((await system.readCpuSeconds()) - before) * 1_000) / calls };
  }

  for (const call of calls)
    for (const system of systems) await runTurn(system, { call, run: `warm-${call}` }, 64, warmTurnMs);

  const rows: PeerRow[] = [];
  for (const clients of [1, 64]) {
    for (const call of calls) {
      const runs = Array.from({ length: rounds }, (_, round) => `${call}-${clients}-${round}`);
      const [ours = [], theirs = []] = await takeTurns(systems, runs, (system, run) =>
        runTurn(system, { call, run }, clients),
      );
      rows.push({ call, clients, ours, theirs });
      report(`${call}, ${clients} clients: Muster ${summarize(ours)}; kube-apiserver ${summarize(theirs)}`);
    }
  }
  return { peer: kube.name, rows };
}

function summarize(turns: readonly Turn[]): string {
  const rates = turns.map(({ perSecond }) => formatFigure(perSecond)).join(' ');
  return `${rates} per second, ${formatFigure(medianOf(turns.map((turn) => turn.cpuMsPerCall)))} ms of CPU per call`;
}
