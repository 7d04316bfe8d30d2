import { findCondition } from '../conditions.ts';
import type { PlacementGroup } from '../generated/placement-group.ts';

export const satisfiedCondition = 'Satisfied';

/** The reason of `Satisfied` for a violation that nobody has asked to repair. */
export const violatedReason = 'Violated';
/** The reason of `Satisfied` for a repair that waits for a disruption budget or an instance. */
export const repairWaitingReason = 'RepairWaiting';
/** The reason of `Satisfied` for a repair that no move can advance. */
export const cannotRepairReason = 'CannotRepair';

/** Its value is the time of the request. That covers no later violation, so nothing has to remove it. */
export const repairRequestAnnotation = 'muster.dev/repair-request';

/** Returns when the reported violation began, or undefined if there is none. */
export function findViolationStart({ status }: PlacementGroup): string | undefined {
  const satisfied = findCondition(status, satisfiedCondition);
  return satisfied?.status === 'False' ? satisfied.lastTransitionTime : undefined;
}

export function isRepairWanted(group: PlacementGroup, isRebalancing: boolean): boolean {
  if (group.metadata.deletionTimestamp !== undefined) return false;
  if (group.spec.autoRepair ?? isRebalancing) return true;
  return findRequestMs(group) >= Date.parse(findViolationStart(group) ?? '');
}

export function isRequestedAfter(group: PlacementGroup, time: string): boolean {
  return findRequestMs(group) > Date.parse(time);
}

/** Returns NaN without a request, for which every comparison is false. */
function findRequestMs({ metadata }: PlacementGroup): number {
  return Date.parse(metadata.annotations?.[repairRequestAnnotation] ?? '');
}
