import { availableParallelism } from 'node:os';

import type { PassedRuns } from './passed-runs.ts';
import type { Run } from './plan-runs.ts';
import type { TestOptions } from './read-options.ts';
import { durations, failures } from './records.ts';
import { runByWeight } from './run-by-weight.ts';
import { runMocha, type Interruption, type Outcome } from './run-mocha.ts';
import { weigh, weightPerCpu } from './weights.ts';
import { createMark, findLasting, listMountsAndLoopDevices, listProcessesOf } from './leftovers.ts';
import { trackPendingPasses, type PendingPasses } from './pending-passes.ts';

export interface Round {
  readonly options: TestOptions;
  readonly interruption: Interruption;
  readonly seedOf: (run: Run) => number;
  readonly passedRuns: PassedRuns | undefined;
}

/** Runs each run once, and prints and records its outcome. A failure is never retried, because it may be a race in the product. */
export async function runRound(runs: readonly Run[], round: Round): Promise<ReadonlyMap<Run, Outcome>> {
  const { options, interruption } = round;
  const outcomes = new Map<Run, Outcome>();
  const pending = trackPendingPasses(listMountsAndLoopDevices);
  async function start(run: Run): Promise<void> {
    if (interruption.stop.aborted) return;
    const { seconds, ...outcome } = await runAndRecord(run, round, pending);
    await pending.recordClean();
    outcomes.set(run, outcome);
    const end = `${run.name} took ${seconds.toFixed(1)} s (${outcomes.size} of ${runs.length})`;
    // All at once, so that the output of one run stays together.
    console.log(`\n${run.name}: ${run.level.what}\n${outcome.output.trimEnd()}\n${end}`);
  }
  const capacity = { weight: weightPerCpu * availableParallelism(), lanes: options.lanes };
  await runByWeight(
    runs.filter(({ level }) => !level.isTimed),
    weigh,
    capacity,
    start,
  );
  for (const run of runs.filter(({ level }) => level.isTimed)) await start(run);
  await findLasting(() => [...pending.listSuspects().keys()]);
  const suspects = pending.listSuspects();
  await pending.recordClean();
  for (const [run, outcome] of outcomes) {
    const left = suspects.get(run.name);
    if (left === undefined) continue;
    failures.set(run.name, round.seedOf(run));
    outcomes.set(run, withLeftovers({ ...outcome, output: '' }, 'this run, or one beside it,', left));
  }
  return outcomes;
}

function withLeftovers(outcome: Outcome, who: string, left: readonly string[]): Outcome {
  if (left.length === 0) return outcome;
  const output = `${outcome.output}\ntest: ${who} has left behind:\n${left.join('\n')}\n`;
  return { ...outcome, output, failed: outcome.failed + 1 };
}

async function runAndRecord(
  run: Run,
  round: Round,
  pending: PendingPasses,
): Promise<Outcome & { readonly seconds: number }> {
  const { options, interruption, passedRuns } = round;
  const { name, level } = run;
  const seed = round.seedOf(run);
  const recordedSeconds = durations.read()[name];
  // An earlier pass no longer counts, and this one only once nothing is left.
  if (level.isLong) await passedRuns?.record(name, undefined);
  const before = listMountsAndLoopDevices();
  console.log(`test: started ${name}`);
  const startedMs = performance.now();
  const mark = createMark();
  const ended = await runMocha(run, { seed, recordedSeconds, mark }, interruption);
  const seconds = (performance.now() - startedMs) / 1000;
  const processes = level.isLong ? await findLasting(() => listProcessesOf(mark)) : [];
  const outcome = withLeftovers(ended, 'this run', processes);
  const hasPassed = outcome.failed === 0;
  if (hasPassed) failures.set(name, undefined);
  else if (!interruption.stop.aborted) failures.set(name, seed);
  if (hasPassed && options.record) durations.set(name, Math.ceil(seconds));
  if (hasPassed && level.isLong) {
    const record = async (): Promise<void> => {
      if (recordedSeconds === undefined) durations.set(name, Math.ceil(seconds));
      await passedRuns?.record(name, outcome.passed);
    };
    pending.add({ name, before, record });
  }
  return { ...outcome, seconds };
}
