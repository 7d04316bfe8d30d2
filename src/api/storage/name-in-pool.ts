import type { StorageVolume } from '../generated/storage-volume.ts';

/** Returns the volume's name in its pool. Unlike the object's name, it must be unique only within one pool on one member. */
export function nameInPool({ metadata, spec }: Pick<StorageVolume, 'metadata' | 'spec'>): string {
  return spec.volumeName ?? metadata.name;
}
