import { isTrue } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { moveIncludesVolume, type Move } from '../../api/placement/move.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';

/**
 * Decides what to do with the local files of a volume that is assigned elsewhere. `unknown` means that no move explains them,
 * so they may be the last copy. `move` is the move of the instance that they arrived with.
 */
export function evaluateVolumeCopy(
  { epoch = 0, arrivesWith, isDiscarded }: VolumeRecord,
  volume: StorageVolume | undefined,
  move: Move | undefined,
  memberName: string,
): 'keep' | 'remove' | 'unknown' {
  if (isDiscarded === true) return 'remove';
  const status = volume?.status ?? {};
  const targets = [status.member, status.move?.to, moveIncludesVolume(move, volume) ? move?.to : undefined];
  if (targets.includes(memberName)) return 'keep';
  if ((status.epoch ?? 0) > epoch) return isTrue(status, 'Ready') ? 'remove' : 'keep';
  // If the volume was never handed over, its source still has it.
  return arrivesWith === undefined ? 'unknown' : 'remove';
}

/** Whether the local files are only a copy, although a stale cache or an old backup assigns the volume to this member. */
export function isNonAuthoritativeCopy(record: VolumeRecord | undefined, { status }: StorageVolume): boolean {
  return (
    record?.isDiscarded === true || (record?.arrivesWith !== undefined && record.epoch !== status?.epoch)
  );
}
