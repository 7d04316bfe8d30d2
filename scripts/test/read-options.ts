import { availableParallelism } from 'node:os';

import { UsageError } from '../../src/base/usage-error.ts';
import { readArguments } from '../read-flags.ts';

export interface TestOptions {
  readonly suite: 'basic' | 'full' | 'long';
  /** Levels, directories and files to run instead of the suite. */
  readonly words: readonly string[];
  /** The most runs at a time. */
  readonly lanes: number;
  /** How often the runs are repeated unless one fails. */
  readonly rounds: number;
  /** Takes only the runs whose last attempt failed. */
  readonly failed: boolean;
  /** Also takes the long runs that have passed in this state of the checkout. */
  readonly again: boolean;
  /** Skips the long runs that have passed since this commit. */
  readonly since: string | undefined;
  /** Records the duration of each run that passes. */
  readonly record: boolean;
  /** Prints the runs instead of starting them. */
  readonly list: boolean;
  /** Fails instead of leaving out the runs that need privileges. */
  readonly requireAll: boolean;
}

const defaultRounds = '100';

export function readOptions(): TestOptions {
  const { values, positionals: words } = readArguments('[LEVEL | FILE]...', {
    suite: { type: 'string', default: 'basic' },
    lanes: { type: 'string', default: String(Math.min(3 * availableParallelism(), 24)) },
    failed: { type: 'boolean', default: false },
    'until-failure': { type: 'boolean', default: false },
    rounds: { type: 'string' },
    again: { type: 'boolean', default: false },
    since: { type: 'string' },
    record: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    'require-all': { type: 'boolean', default: false },
  });
  const { suite, rounds, failed, again, since, record, list } = values;
  const isRepeated = values['until-failure'];
  if (suite !== 'basic' && suite !== 'full' && suite !== 'long')
    throw new UsageError('--suite must be basic, full or long');
  if (rounds !== undefined && !isRepeated) throw new UsageError('--rounds applies only to --until-failure');
  if (since !== undefined && (again || failed || isRepeated))
    throw new UsageError('--since cannot be combined with --again, --failed or --until-failure');
  return {
    suite,
    words,
    lanes: parseCount('lanes', values.lanes, 99),
    rounds: isRepeated ? parseCount('rounds', rounds ?? defaultRounds, 9_999) : 1,
    failed,
    again,
    since,
    record,
    list,
    requireAll: values['require-all'] || suite !== 'basic',
  };
}

function parseCount(flag: string, text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new UsageError(`--${flag} must be a number from 1 to ${max}, not "${text}"`);
}
