import { findCondition, isTrue, type ConditionText } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';

/**
 * Returns `Ready` for an unused volume that is on the wrong member. One in use stays Ready, or its instances
 * could not start.
 */
export function describeMisplaced({ status }: StorageVolume): ConditionText | undefined {
  const placed = findCondition(status, 'Placed');
  if (placed?.reason !== cannotMoveReason || isTrue(status, 'InUse')) return undefined;
  return { status: 'False', reason: placed.reason, message: placed.message, isStalled: true };
}
