// The leader writes its time to `status.standby.check`, and the member that finds the copy returns it as `copy.seenAt`. So
// the age of a confirmation does not depend on that member's clock.
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Standby, StandbySync } from '../../api/healing/standby.ts';

export const seenValidMs = 15 * 60_000;
/** Leaves the member five minutes for its answer. A copy that is renewed more often needs no check. */
const routineCheckMs = 10 * 60_000;
/** A healing relies on an answer for this long. */
export const healingCheckMs = 30_000;

/** The clock of an earlier leader may have been ahead. */
export function measureUnseenMs(copy: StandbySync | undefined, nowMs: number): number {
  return copy === undefined ? Infinity : Math.abs(nowMs - Date.parse(copy.seenAt ?? copy.at));
}

/** Asks the copy's member to look for it, unless it has done so recently, or has been asked already. */
export function withRoutineCheck(standby: Standby, nowMs: number): Standby {
  if (standby.copy === undefined) return { ...standby, check: undefined };
  const isDue = standby.check === undefined && measureUnseenMs(standby.copy, nowMs) > routineCheckMs;
  return isDue ? { ...standby, check: formatTimestamp(nowMs) } : standby;
}
