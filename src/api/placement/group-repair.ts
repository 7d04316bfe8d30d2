import { findCondition } from '../conditions.ts';
import type { PlacementGroup } from '../generated/placement-group.ts';

export const satisfiedCondition = 'Satisfied';

/** The reason of `Satisfied` for a violation that nobody has asked to repair. */
export const violatedReason = 'Violated';
/** The reason of `Satisfied` for a repair that no move can advance. */
export const cannotRepairReason = 'CannotRepair';

/** Its value is the time at which the violation began, so a request ends with its violation and nothing has to remove it. */
export const repairRequestAnnotation = 'muster.dev/repair-request';

/** Returns when the reported violation began, or undefined if there is none. */
export function findViolationStart({ status }: PlacementGroup): string | undefined {
  const satisfied = findCondition(status, satisfiedCondition);
  return satisfied?.status === 'False' ? satisfied.lastTransitionTime : undefined;
}

export function isRepairWanted(group: PlacementGroup, isRebalancing: boolean): boolean {
  const { metadata, spec } = group;
  if (metadata.deletionTimestamp !== undefined) return false;
  if (isRebalancing || spec.autoRepair === true) return true;
  const request = metadata.annotations?.[repairRequestAnnotation];
  return request !== undefined && request === findViolationStart(group);
}
