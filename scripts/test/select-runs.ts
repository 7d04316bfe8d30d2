import { UsageError } from '../../src/base/usage-error.ts';
import { isNamed, type Run } from './plan-runs.ts';
import type { TestOptions } from './read-options.ts';
import { fillBudget, sortByUrgency, type Candidate } from './rotation.ts';

export interface Inventory {
  readonly runs: readonly Run[];
  readonly describe: (run: Run) => Candidate;
  readonly failedNames: readonly string[];
  readonly cpus: number;
}

type Request = Pick<TestOptions, 'failed' | 'lanes' | 'minutes' | 'suite' | 'words'>;

/** Returns the runs that a command line asks for, in the order in which they should start. */
export function selectRuns(request: Request, inventory: Inventory): readonly Run[] {
  const { suite, minutes, lanes, failed } = request;
  const candidates = listRequested(request, inventory)
    .filter(({ name }) => !failed || inventory.failedNames.includes(name))
    .map(inventory.describe);
  if (minutes !== undefined) return fillBudget(candidates, minutes * 60, Math.min(lanes, inventory.cpus));
  // The long suite is often interrupted. In the others, the short runs come last and fill the gaps.
  const sorted =
    suite === 'long'
      ? sortByUrgency(candidates)
      : candidates.toSorted((a, b) => estimateSeconds(b) - estimateSeconds(a));
  return sorted.map(({ run }) => run);
}

function listRequested({ suite, words, failed }: Request, { runs }: Inventory): readonly Run[] {
  const unknown = words.find((word) => !runs.some((run) => isNamed(run, word)));
  if (unknown !== undefined) {
    const known = [...new Set(runs.map(({ level }) => level.name))].join(', ');
    throw new UsageError(
      `"${unknown}" is not a level, a test file or a directory of tests; the levels are ${known}; ` +
        'docs/development/testing.md has the commands for guest and soak',
    );
  }
  if (words.length > 0) return runs.filter((run) => words.some((word) => isNamed(run, word)));
  if (failed) return runs;
  if (suite === 'basic') return runs.filter(({ level }) => level.isBasic);
  if (suite === 'long') return runs.filter(({ level }) => level.isLong);
  return runs.filter(({ level }) => !level.isBasic && !level.isLong);
}

/** A run without a recorded duration counts as slow. */
function estimateSeconds({ run, seconds }: Candidate): number {
  return seconds ?? run.level.timeoutMs / 1000;
}
