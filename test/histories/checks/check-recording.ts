import type { Recording, Violation } from '../record/recording.ts';
import { checkDisruptions, checkReturns } from './check-disruptions.ts';
import { checkLasting } from './check-lasting.ts';
import { checkPolicies } from './check-policies.ts';
import { checkPromises } from './check-promises.ts';
import { checkWriters } from './check-writers.ts';
import { checkWrites } from './check-writes.ts';

/** The checks that need only what was recorded. `finish-run.ts` calls those of the cluster at rest. */
export function checkRecording(recording: Recording): readonly Violation[] {
  return [
    checkWrites,
    checkWriters,
    checkDisruptions,
    checkReturns,
    checkPromises,
    checkLasting,
    checkPolicies,
  ].flatMap((check) => check(recording));
}
