import type { StorageVolume } from '../generated/storage-volume.ts';

/** Unlike the name of the object, it has to be unique only within a pool on one member. */
export function nameInPool({ metadata, spec }: Pick<StorageVolume, 'metadata' | 'spec'>): string {
  return spec.volumeName ?? metadata.name;
}
