// Chooses among the long runs, which together take half a day. The choice depends only on the files in the checkout.
import { compareText } from '../../src/base/compare-text.ts';
import type { Run } from './plan-runs.ts';

/** What a run without a recorded duration counts as. */
const newRunSeconds = 120;

export interface Candidate {
  readonly run: Run;
  /** Undefined for a new run. */
  readonly seconds: number | undefined;
  /** Its test files differ from the recorded ones. */
  readonly isChanged: boolean;
  readonly passedAt: string | undefined;
}

/** Changed runs come first, and then those whose last pass is the oldest. */
export function sortByUrgency(candidates: readonly Candidate[]): readonly Candidate[] {
  return candidates.toSorted(
    (a, b) =>
      Number(b.isChanged) - Number(a.isChanged) ||
      compareText(a.passedAt ?? '', b.passedAt ?? '') ||
      compareText(a.run.name, b.run.name),
  );
}

/** Returns the most urgent runs that end within `seconds` if `lanes` of them run at a time. */
export function fillBudget(candidates: readonly Candidate[], seconds: number, lanes: number): readonly Run[] {
  const usedSeconds = Array.from({ length: lanes }, () => 0);
  const chosen: Run[] = [];
  for (const { run, seconds: needed = Math.min(newRunSeconds, seconds) } of sortByUrgency(candidates)) {
    const isAlone = run.level.isTimed === true;
    const start = isAlone ? Math.max(...usedSeconds) : Math.min(...usedSeconds);
    if (start + needed > seconds) continue;
    if (isAlone) usedSeconds.fill(start + needed);
    else usedSeconds[usedSeconds.indexOf(start)] = start + needed;
    chosen.push(run);
  }
  return chosen;
}
