import type { Cluster } from '../generated/cluster.ts';
import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { musterGroup } from '../meta.ts';

/** Holds a TrashItem until its disk is erased, or belongs to an instance or volume again. */
export const trashFinalizer = `${musterGroup}/trash`;
/** An annotation on a namespace or an InstanceSet that is being deleted, with the user who deleted it. */
export const deletedByAnnotation = `${musterGroup}/deleted-by`;
/** An annotation on an Operation of a BackupRestore: the `spec.group` of the item that the replaced disk becomes. */
export const trashGroupAnnotation = `${musterGroup}/trash-group`;
/** The reason of an item's Ready condition while its member erases the disk. */
export const erasingReason = 'Erasing';
export const defaultRetentionHours = 24;

/** Of a Namespace, with the value `true`: the disks of its deleted instances and volumes are purged. */
export const skipTrashAnnotation = 'muster.dev/skip-trash';

/** Returns 0 if the trash is off. */
export function readRetentionHours(cluster: Cluster | undefined): number {
  return cluster?.spec?.trash?.retentionHours ?? defaultRetentionHours;
}

/** The disk's present name in its pool. */
export function readTrashDiskName({ spec, status }: TrashItem): string {
  return status?.disk ?? spec.disk;
}

/** Returns the items that keep a pool from going. */
export function selectKeptItems(items: readonly TrashItem[], pool: string): readonly TrashItem[] {
  return items.filter(({ metadata, spec }) => spec.pool === pool && metadata.deletionTimestamp === undefined);
}

export function sortTrashOldestFirst(items: readonly TrashItem[]): readonly TrashItem[] {
  return items.toSorted((a, b) => Date.parse(a.spec.erasedAt) - Date.parse(b.spec.erasedAt));
}

/** Returns a TrashItem's name once its namespace is deleted, when it moves to one that only administrators can read. */
export function nameOrphanedItem(namespace: string, name: string): string {
  return `${namespace}.${name}`;
}

/** The `expiresAt` of a stray. */
export const neverExpires = '9999-12-31T23:59:59Z';
/** Begins the `spec.group` of the disks that a swap has put into the trash. */
export const swapGroupPrefix = 'swap-';

/** A stray may hold the only copy of the newest data, so only a user erases it. */
export function isStrayItem({ spec }: TrashItem): boolean {
  return spec.reason === 'Stray';
}

export function readManifest({ spec }: TrashItem): Instance | StorageVolume {
  return JSON.parse(spec.manifest) as Instance | StorageVolume; // a member wrote it from a valid object
}

/** Returns how long the disk was in use. An item of release 0.4.0 counts from the creation of its object. */
export function readDiskLifetimeMs(item: TrashItem): number {
  const { erasedAt, inUseSince = readManifest(item).metadata.creationTimestamp ?? erasedAt } = item.spec;
  return Math.max(0, Date.parse(erasedAt) - Date.parse(inUseSince));
}
