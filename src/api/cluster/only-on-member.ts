import type { Image } from '../generated/image.ts';
import type { StoragePool } from '../generated/storage-pool.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { membersWithImage } from '../image/image-source.ts';
import { keyOf } from '../resource.ts';
import { isSharedDriver } from '../storage/is-shared-driver.ts';
import { isDisposableItem, isTrashItemEvictable } from '../storage/trash-drops.ts';

/** Returns the keys of the images whose only copy is on this member. */
export function listImagesOnlyOn(member: string, images: readonly Image[]): readonly string[] {
  return images.filter((image) => membersWithImage(image).join() === member).map(keyOf);
}

/** Returns the keys of the volumes that only this member has. An evacuation moves only those that go with an instance. */
export function listVolumesOnlyOn(
  member: string,
  volumes: readonly StorageVolume[],
  pools: readonly StoragePool[],
): readonly string[] {
  const shared = new Set(pools.filter(({ spec }) => isSharedDriver(spec.driver)).map(keyOf));
  return volumes.filter(({ spec, status }) => status?.member === member && !shared.has(spec.pool)).map(keyOf);
}

/** Returns the keys of the trash items that could no longer be restored. A stray stays on its host. */
export function listTrashOnlyOn(member: string, items: readonly TrashItem[]): readonly string[] {
  return items
    .filter((one) => one.spec.member === member && isTrashItemEvictable(one) && !isDisposableItem(one))
    .map(keyOf);
}
