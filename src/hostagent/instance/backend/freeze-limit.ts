import type { Instance } from '../../../api/generated/instance.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';

const filesFreezeLimitMs = 30_000;
export const diskFreezeLimitMs = 2 * 3_600_000;

/** Returns how long writers may be paused for one disk by default. A VM's disk file is copied entirely during the pause. */
export function findDefaultFreezeLimitMs(copied: Instance | StorageVolume | undefined): number {
  return isBlockDisk(copied) ? diskFreezeLimitMs : filesFreezeLimitMs;
}

export function isBlockDisk(copied: Instance | StorageVolume | undefined): boolean {
  const { type, contentType } = { type: undefined, contentType: undefined, ...copied?.spec };
  return type === 'virtual-machine' || contentType === 'block';
}
