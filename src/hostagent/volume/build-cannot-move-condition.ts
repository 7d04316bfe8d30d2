import { findCondition, isTrue, type ConditionText } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';

/**
 * Returns a false `Ready` condition for a volume that cannot move to its requested member. A volume in use stays Ready,
 * because its instances could not start otherwise.
 */
export function buildCannotMoveCondition({ status }: StorageVolume): ConditionText | undefined {
  const placed = findCondition(status, 'Placed');
  if (placed?.reason !== cannotMoveReason || isTrue(status, 'InUse')) return undefined;
  return { status: 'False', reason: placed.reason, message: placed.message, isStalled: true };
}
