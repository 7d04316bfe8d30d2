import { isTrue } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';
import { isHeld } from '../placement/evacuation.ts';
import { readyCondition } from '../report-condition.ts';

/** Whether the instance is Ready for its current spec, and is not being deleted, moved or held. */
export function isReady({ metadata, status }: Instance): boolean {
  if (metadata.deletionTimestamp !== undefined || status?.move !== undefined || isHeld({ status }))
    return false;
  return isTrue(status, readyCondition) && status?.observedGeneration === metadata.generation;
}
