import type { Instance } from '../../../api/generated/instance.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';

const filesStillMs = 30_000;
export const diskStillMs = 2 * 3_600_000;

/** How long its writers stand still for a copy. Files of different moments are still files; blocks of different moments are no file system. */
export function findStillLimitMs(copied: Instance | StorageVolume | undefined): number {
  const { type, contentType } = { type: undefined, contentType: undefined, ...copied?.spec };
  return type === 'virtual-machine' || contentType === 'block' ? diskStillMs : filesStillMs;
}
