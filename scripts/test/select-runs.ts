import { UsageError } from '../../src/base/usage-error.ts';
import { isNamed, type Run } from './plan-runs.ts';
import type { TestOptions } from './read-options.ts';

export interface Inventory {
  readonly runs: readonly Run[];
  /** The recorded duration of each run. */
  readonly seconds: Readonly<Record<string, number>>;
  readonly failedNames: readonly string[];
}

type Request = Pick<TestOptions, 'failed' | 'suite' | 'words'>;

/** Returns the runs that a command line asks for, in the order in which they should start. */
export function selectRuns(request: Request, inventory: Inventory): readonly Run[] {
  // A run without a recorded duration counts as slow.
  const estimateSeconds = ({ name, level }: Run): number => inventory.seconds[name] ?? level.timeoutMs / 1000;
  // The short runs come last, and fill the gaps.
  return listRequested(request, inventory)
    .filter(({ name }) => !request.failed || inventory.failedNames.includes(name))
    .toSorted((a, b) => estimateSeconds(b) - estimateSeconds(a));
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
