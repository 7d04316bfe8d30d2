import { isTrue } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { carries, type Move } from '../../api/placement/move.ts';
import type { VolumeRecord } from './volume-record.ts';

/**
 * What becomes of the files of a volume that is not this member's. `unknown`: no move explains them, and they may be the
 * last copy. `move` is that of the instance with which they came.
 */
export function evaluateVolumeCopy(
  { epoch = 0, arrivesWith, isDiscarded }: VolumeRecord,
  volume: StorageVolume | undefined,
  move: Move | undefined,
  memberName: string,
): 'keep' | 'remove' | 'unknown' {
  if (isDiscarded === true) return 'remove';
  const status = volume?.status ?? {};
  const targets = [status.member, status.move?.to, carries(move, volume) ? move?.to : undefined];
  if (targets.includes(memberName)) return 'keep';
  if ((status.epoch ?? 0) > epoch) return isTrue(status, 'Ready') ? 'remove' : 'keep';
  // What was never handed over, its source has kept.
  return arrivesWith === undefined ? 'unknown' : 'remove';
}

/** Whether the files here are only a copy, although the volume is said to be this member's: by an old cache, or an old backup. */
export function isMereCopy(record: VolumeRecord | undefined, { status }: StorageVolume): boolean {
  return (
    record?.isDiscarded === true || (record?.arrivesWith !== undefined && record.epoch !== status?.epoch)
  );
}
