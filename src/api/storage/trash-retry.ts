import { isIncompleteReason, restoreNotStartedReason, restoreRejectedReason } from '../cluster/backup.ts';
import type { Instance } from '../generated/instance.ts';
import type { Operation } from '../generated/operation.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { musterGroup } from '../meta.ts';
import { nextDiskID, readDiskID } from './disk-requests.ts';

/** An annotation on an Operation that overwrites from the trash, until a command has reported its success. */
export const unreportedAnnotation = `${musterGroup}/unreported`;

export function isUnreported({ metadata }: Operation): boolean {
  return metadata.annotations?.[unreportedAnnotation] !== undefined;
}

/** Whether a finished restore has given the target its present disk. `newest` is the target's newest item. */
export function hasTakenEffect(
  { spec, status }: Operation,
  target: Instance | StorageVolume,
  newest: TrashItem | undefined,
): boolean {
  const { phase, reason } = status?.outcome ?? {};
  if (reason === restoreRejectedReason) return false;
  const isCommitted =
    phase === 'Succeeded' || reason === restoreNotStartedReason || isIncompleteReason(reason);
  // A swap is also finished after its Operation has timed out or was cancelled.
  const mayHaveSwapped = isCommitted || reason === 'TimedOut' || reason === 'Cancelled';
  if (spec.diskID !== undefined && readDiskID(target) === nextDiskID(spec.diskID)) return mayHaveSwapped;
  // It has created the target, or has needed several attempts. Whatever replaces a disk later also leaves an item.
  const isUnchanged = (newest?.metadata.creationTimestamp ?? '') <= (status?.finishedAt ?? '');
  return isCommitted && isUnchanged && (status?.targetUID ?? target.metadata.uid) === target.metadata.uid;
}
