import { UsageError } from '../../src/base/usage-error.ts';

/** Returns `MUSTER_TEST_SEED`, from which tests derive all their random choices. The default is fixed, so that a commit's result is too. */
export function readSeed(): number {
  const text = process.env['MUSTER_TEST_SEED'] ?? '1';
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw new UsageError(`MUSTER_TEST_SEED must be a whole number of at most 10 digits, not "${text}"`);
}
