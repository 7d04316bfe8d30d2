import type { Instance } from '../../../api/generated/instance.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';

const filesStillMs = 30_000;
export const diskStillMs = 2 * 3_600_000;

/**
 * Returns how long writers may be paused for a copy. Block devices get longer: files copied at different times
 * are still usable, but blocks copied at different times are a corrupt file system.
 */
export function findStillLimitMs(copied: Instance | StorageVolume | undefined): number {
  const { type, contentType } = { type: undefined, contentType: undefined, ...copied?.spec };
  return type === 'virtual-machine' || contentType === 'block' ? diskStillMs : filesStillMs;
}
