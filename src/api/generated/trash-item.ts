// generated from crds/trash-item.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { SnapshotCapture } from './snapshot.ts';

/**
 * A disk that was erased, and can be restored until it expires. Members create these objects unless spec.trash of the Cluster turns that off. An Operation with the action RestoreTrash restores one, and deleting one erases its disk for good. The items of a deleted namespace are in muster-system.
 */
export interface TrashItem {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: TrashItemSpec;
  status?: TrashItemStatus | undefined;
}
/**
 * What was erased. Cannot be changed, except that member follows a rename.
 */
export interface TrashItemSpec {
  of: TrashItemOf;
  /**
   * Deleted: it was deleted or pruned. ReplicaDeleted: it was a replica of a set. NamespaceDeleted: its namespace was deleted. Rebuilt and Restored: its disk was replaced, and it has kept its snapshots. Swapped: it went to the member of the item that replaced this disk. Healed: healing recreated it elsewhere. Stray: its host has a disk that the cluster does not expect there, which may hold the newest data. A stray never expires, and is never dropped for space.
   */
  reason:
    | 'Deleted'
    | 'ReplicaDeleted'
    | 'NamespaceDeleted'
    | 'Rebuilt'
    | 'Restored'
    | 'Swapped'
    | 'Healed'
    | 'Stray';
  /**
   * The user whose request erased it, if that is known.
   */
  erasedBy?: string | undefined;
  /**
   * When it was erased.
   */
  erasedAt: string;
  /**
   * When the disk is erased for good, unless its pool runs short of space earlier. A stray has the year 9999.
   */
  expiresAt: string;
  /**
   * When the disk was created, or last replaced. It was in use from then until erasedAt.
   */
  inUseSince?: string | undefined;
  /**
   * The same for the disks of an instance and its volumes that were replaced together.
   */
  group?: string | undefined;
  /**
   * The StoragePool that has the disk.
   */
  pool: string;
  /**
   * The Member that has the disk. Absent in a shared pool.
   */
  member?: string | undefined;
  /**
   * Internal. The name of the disk in its pool.
   */
  disk: string;
  /**
   * The size limit that the disk had, if any. It may use much less.
   */
  sizeBytes?: number | undefined;
  /**
   * The metadata and spec of the instance or volume, as JSON.
   */
  manifest: string;
  /**
   * The snapshots that are kept with the disk.
   *
   * @maxItems 1000
   */
  snapshots?: TrashItemSnapshot[] | undefined;
}
/**
 * The instance or volume that had the disk.
 */
export interface TrashItemOf {
  /**
   * Its kind.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its namespace.
   */
  namespace: string;
  /**
   * Its name.
   */
  name: string;
}
/**
 * One snapshot.
 */
export interface TrashItemSnapshot {
  /**
   * Its name, without that of the instance or volume.
   */
  name: string;
  /**
   * When it was taken.
   */
  takenAt: string;
  /**
   * Its status.sequence.
   */
  sequence?: number | undefined;
  /**
   * When it was to expire.
   */
  expiresAt?: string | undefined;
  /**
   * Its description, shortened to 256 characters.
   */
  description?: string | undefined;
  /**
   * Its spec.settings. Older snapshots lose theirs if all together exceed 256 KiB.
   */
  settings?: string | undefined;
  capture?: TrashItemSnapshotCapture | undefined;
  /**
   * Internal. The name of the Snapshot that took it.
   */
  storedName: string;
  /**
   * Internal. The uid of that Snapshot.
   */
  storedUID: string;
}
/**
 * What its member reports.
 */
export interface TrashItemStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Internal. The name of the disk in its pool, once a restore has renamed it.
   */
  disk?: string | undefined;
  /**
   * The space of the disk and its snapshots, once it is measured. Data that it shares with other disks is included.
   */
  usedBytes?: number | undefined;
  /**
   * Internal. While the BackupRestore of this name runs, the item is neither erased nor restored by another.
   */
  reservedBy?: string | undefined;
  /**
   * Internal. A restore needs its space, so its member drops it, and keeps this object until the space is free.
   */
  spaceNeeded?: boolean | undefined;
  /**
   * Internal. The name that a restore has requested for the disk.
   */
  nextDisk?: string | undefined;
  /**
   * Ready is true while its member has the disk, and false with the reason Erasing while it erases it.
   */
  conditions?: Condition[] | undefined;
}
export type TrashItemSnapshotCapture = SnapshotCapture;
