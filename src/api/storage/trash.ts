import { hasFeature } from '../cluster/features.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { TrashItem } from '../generated/trash-item.ts';
import { musterGroup } from '../meta.ts';

/** Holds a TrashItem until its disk is erased, or belongs to an instance or volume again. */
export const trashFinalizer = `${musterGroup}/trash`;
/** An annotation on a namespace or an InstanceSet that is being deleted, with the user who deleted it. */
export const deletedByAnnotation = `${musterGroup}/deleted-by`;
/** The reason of an item's Ready condition while its member erases the disk. */
export const erasingReason = 'Erasing';
export const defaultRetentionHours = 24;

/** Returns 0 if the trash is off. */
export function readRetentionHours(cluster: Cluster | undefined): number {
  return hasFeature(cluster?.status, 'trash') ? (cluster?.spec?.trash?.retentionHours ?? 0) : 0;
}

/** The disk's present name in its pool. */
export function readTrashDisk({ spec, status }: TrashItem): string {
  return status?.disk ?? spec.disk;
}

export function sortTrashOldestFirst(items: readonly TrashItem[]): readonly TrashItem[] {
  return items.toSorted((a, b) => Date.parse(a.spec.erasedAt) - Date.parse(b.spec.erasedAt));
}

/** Returns a TrashItem's name once its namespace is deleted, when it moves to one that only administrators can read. */
export function nameOrphanedItem(namespace: string, name: string): string {
  return `${namespace}.${name}`;
}
