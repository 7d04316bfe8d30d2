import type { Image } from '../generated/image.ts';
import type { StoragePool } from '../generated/storage-pool.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { holdersOf } from '../image/image-source.ts';
import { keyOf } from '../resource.ts';
import { isSharedDriver } from '../storage/is-shared-driver.ts';

/** Keys of the images that the cluster would lose with this member. */
export function listImagesOnlyOn(member: string, images: readonly Image[]): readonly string[] {
  return images.filter((image) => holdersOf(image).join() === member).map(keyOf);
}

/** The same of volumes. An evacuation leaves those behind that no instance takes along. */
export function listVolumesOnlyOn(
  member: string,
  volumes: readonly StorageVolume[],
  pools: readonly StoragePool[],
): readonly string[] {
  const shared = new Set(pools.filter(({ spec }) => isSharedDriver(spec.driver)).map(keyOf));
  return volumes.filter(({ spec, status }) => status?.member === member && !shared.has(spec.pool)).map(keyOf);
}
