import { setTimeout as sleep } from 'node:timers/promises';

import { checkManifests } from '../checks/check-manifests.ts';
import { checkRecording } from '../checks/check-recording.ts';
import { listReached } from '../record/coverage.ts';
import type { Violation } from '../record/recording.ts';
import type { World } from '../world.ts';
import type { Actions, History } from './action.ts';
import { finishRun } from './finish-run.ts';
import { formatScript } from './format-script.ts';
import { Run } from './run.ts';

export interface Verdict {
  readonly history: History;
  readonly violations: readonly Violation[];
  /** What happened, as a shell script. */
  readonly script: string;
  /** The phases and the overlapping pairs of actions. */
  readonly reached: readonly string[];
  /** How many commands, faults and writes to a disk there were. */
  readonly counts: Readonly<Record<'commands' | 'faults' | 'writes', number>>;
}

export async function runHistory(world: World, actions: Actions, history: History): Promise<Verdict> {
  const run = new Run(world);
  const { recording } = run;
  world.onHarm((guarantee, message) => run.report(guarantee, 'harm', message));
  const running: Promise<unknown>[] = [];
  for (const { afterMs, action: name, args, isAwaited } of history.steps) {
    if (afterMs > 0) await sleep(afterMs);
    const action = actions.get(name);
    if (action === undefined) throw new Error(`there is no action ${name}`);
    const step = { action: name, startMs: performance.now(), endMs: Infinity };
    recording.steps.push(step);
    running.push(action.perform(args, run).finally(() => (step.endMs = performance.now())));
    void running.at(-1)?.then(() => checkManifests(run, 'changed'));
    if (isAwaited === true || action.isExclusive === true) await running.at(-1);
  }
  await finishRun(run, Promise.all(running));
  return {
    history,
    violations: [...recording.violations, ...checkRecording(recording)],
    script: formatScript(run),
    reached: listReached(recording),
    counts: {
      commands: recording.commands.length,
      faults: recording.faults.length + recording.disasters.length,
      writes: recording.accesses.filter(({ written }) => written !== undefined).length,
    },
  };
}
