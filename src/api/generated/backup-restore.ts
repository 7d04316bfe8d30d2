// generated from crds/backup-restore.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Restores from a cluster backup. With spec.of, it recreates an instance, a volume or a namespace in the running cluster. With spec.items, it refills existing objects that have lost their data, and never overwrites a disk. "muster backup restore" creates it and uploads the content that it asks for, unless it names a schedule. Deleting it cancels it, and so does a newer BackupRestore of one of its spec.items.
 */
export interface BackupRestore {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: BackupRestoreSpec;
  status?: BackupRestoreStatus | undefined;
}
/**
 * What to restore. Cannot be changed.
 */
export interface BackupRestoreSpec {
  /**
   * The ID of the backup, as shown by "muster backup list".
   */
  backup: string;
  /**
   * The BackupSchedule whose destination has the backup. The member that runs the schedule reads it, so no client has to upload anything. Requires the permission to read Secrets in muster-system.
   */
  schedule?: string | undefined;
  of?: BackupRestoreOf | undefined;
  to?: BackupRestoreTo | undefined;
  snapshot?: BackupRestoreSnapshot | undefined;
  trashItem?: BackupRestoreTrashItem | undefined;
  /**
   * Replaces the disk and the spec of an instance that exists, and the content of its volumes. Each former disk is kept as a Snapshot. Default false.
   */
  overwrite?: boolean | undefined;
  /**
   * With overwrite, refuses the restore unless the instance or volume still has this status.diskID.
   */
  diskID?: string | undefined;
  /**
   * Attaches the volumes that still exist as they are. By default, the instance gets the backed-up content in a new volume under another name. Default false.
   */
  keepVolumes?: boolean | undefined;
  /**
   * For a test of the backup: starts the instance with its profiles merged into its spec, and without NICs, proxies, host devices, placement rules, labels and protection. The Secrets and ConfigMaps that it refers to are restored with it. Default false.
   */
  isolated?: boolean | undefined;
  user?: BackupRestoreUser | undefined;
  /**
   * Entries of the backup's index.json, restored in this order. List images first, then volumes, then instances.
   *
   * @maxItems 1000
   */
  items?: BackupRestoreItem[] | undefined;
  /**
   * Maps each lost member to the member that takes over its items. An item is reassigned only if the lost member is offline at that moment.
   */
  replace?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Shared pools to recreate first. A pool that an online member can still use is not changed.
   *
   * @maxItems 100
   */
  newPools?: string[] | undefined;
  /**
   * How long the object is kept after it has finished, up to 30 days. Default 3600. One that was applied rather than created has no default, because a GitOps tool would apply it again.
   */
  ttlSecondsAfterFinished?: number | undefined;
}
/**
 * What to recreate, as the backup names it. An instance comes with its volumes.
 */
export interface BackupRestoreOf {
  /**
   * Namespace restores every instance and volume in it, and the objects that they need.
   */
  kind: 'Instance' | 'StorageVolume' | 'Namespace';
  /**
   * The namespace in the backup.
   */
  namespace: string;
  /**
   * The name of the Instance or StorageVolume in the backup.
   */
  name?: string | undefined;
}
/**
 * Where to restore it. Each field defaults to the original's value.
 */
export interface BackupRestoreTo {
  /**
   * The target namespace. It must exist, unless a whole namespace is restored.
   */
  namespace?: string | undefined;
  /**
   * The new name of the instance or volume.
   */
  name?: string | undefined;
  /**
   * The Member that gets the new instances and volumes.
   */
  member?: string | undefined;
  /**
   * The StoragePool for the new root disks and volumes.
   */
  pool?: string | undefined;
}
/**
 * Internal. Set by an Operation that restores an instance with its volumes from a Snapshot, not from a backup.
 */
export interface BackupRestoreSnapshot {
  /**
   * The name of the instance's Snapshot.
   */
  name: string;
  /**
   * Also restores the instance's settings.
   */
  withSettings?: boolean | undefined;
}
/**
 * The TrashItem to restore from, instead of a backup. An Operation with the action RestoreTrash sets it.
 */
export interface BackupRestoreTrashItem {
  /**
   * Its name.
   */
  name: string;
  /**
   * muster-system for an item of a deleted namespace. Default: the namespace that is restored to.
   */
  namespace?: 'muster-system' | undefined;
  /**
   * Also restores the items of the instance's volumes that were erased with it. Default: true only for a stray.
   */
  withVolumes?: boolean | undefined;
}
/**
 * The user whose permissions, quotas and restrictions apply. Requires the permission to impersonate that user. Default: the creator.
 */
export interface BackupRestoreUser {
  /**
   * The user's name.
   */
  name: string;
  /**
   * The user's groups.
   *
   * @maxItems 1000
   */
  groups: string[];
}
/**
 * An object whose content is in the backup.
 */
export interface BackupRestoreItem {
  /**
   * The kind of the object.
   */
  kind: 'Image' | 'StorageVolume' | 'Instance';
  /**
   * The namespace of the object.
   */
  namespace: string;
  /**
   * The name of the object.
   */
  name: string;
  /**
   * The UID of the object. Another object of the same name is not changed.
   */
  uid: string;
  /**
   * The digest of the unencrypted content, which the member verifies. A disk in pieces has none; its reader verifies it.
   */
  digest?: string | undefined;
  /**
   * The type of the instance or image. Default container.
   */
  type?: ('container' | 'virtual-machine') | undefined;
}
/**
 * What the controller reports.
 */
export interface BackupRestoreStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Pending while an older restore of the same items is being cancelled. The last three are final.
   */
  phase?: ('Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Cancelled') | undefined;
  /**
   * The number of finished items and of all items, such as 3/7.
   */
  progress?: string | undefined;
  /**
   * While a member reads a disk from the backup, how much it has read, and the time left.
   */
  reading?: string | undefined;
  requester?: BackupRestoreStatusRequester | undefined;
  /**
   * The member that carries out the restore.
   */
  member?: string | undefined;
  /**
   * How often the restore has started. With spec.of, it is undone after an interruption, and starts again up to twice. With spec.items, it continues.
   */
  attempts?: number | undefined;
  upload?: BackupRestoreStatusUpload | undefined;
  /**
   * With spec.of, the instances and volumes in the target namespace that the restore creates or overwrites.
   */
  restored?: BackupRestoreStatusRestored[] | undefined;
  /**
   * With spec.of, true once every disk is in place. The restore is no longer undone after that.
   */
  committed?: boolean | undefined;
  /**
   * With spec.of, what differs from the backup, such as a volume's new name. At most 100.
   */
  notes?: string[] | undefined;
  /**
   * The items that have started, in the order of spec.items.
   */
  items?: BackupRestoreStatusItem[] | undefined;
  byteProgress?: BackupRestoreStatusByteProgress | undefined;
  /**
   * Complete or Failed becomes True when it finishes, as for a Job. Ready is True once it has succeeded.
   */
  conditions?: Condition[] | undefined;
}
/**
 * With spec.of, the user as whom objects are created and changed. Set by the API server.
 */
export interface BackupRestoreStatusRequester {
  /**
   * The user's name.
   */
  name: string;
  /**
   * The user's groups.
   */
  groups: string[];
}
/**
 * The content that a client is asked to upload now.
 */
export interface BackupRestoreStatusUpload {
  /**
   * The UID of the item in the backup's index.
   */
  uid: string;
  /**
   * The Image in the target namespace whose content subresource receives it.
   */
  image: string;
}
/**
 * One instance or volume.
 */
export interface BackupRestoreStatusRestored {
  /**
   * Its kind.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its name.
   */
  name: string;
  swap?: BackupRestoreStatusRestoredSwap | undefined;
  former?: BackupRestoreStatusRestoredFormer | undefined;
}
/**
 * Present once its disk is certain to be swapped with a TrashItem.
 */
export interface BackupRestoreStatusRestoredSwap {
  /**
   * The name of the TrashItem.
   */
  item: string;
  /**
   * The uid of the instance or volume.
   */
  uid: string;
}
/**
 * Present once the restore begins to overwrite it. A failed restore returns it to this state.
 */
export interface BackupRestoreStatusRestoredFormer {
  /**
   * The Snapshot that keeps the former disk.
   */
  snapshot: string;
  /**
   * The former status.diskID.
   */
  diskID: string;
  /**
   * Whether the instance was to run.
   */
  running?: boolean | undefined;
}
/**
 * The progress of one item.
 */
export interface BackupRestoreStatusItem {
  /**
   * AwaitingUpload asks a client for the content. Final states are Restored, Unchanged (it has its data), Absent (the object no longer exists) and Failed.
   */
  state:
    | 'Waiting'
    | 'AwaitingUpload'
    | 'Uploading'
    | 'Unpacking'
    | 'Retrying'
    | 'Restored'
    | 'Unchanged'
    | 'Absent'
    | 'Failed';
  /**
   * When it entered this state.
   */
  since: string;
  /**
   * What it is waiting for, or why it failed.
   */
  message?: string | undefined;
  /**
   * The temporary Image in muster-system whose content subresource receives the upload. Deleting that Image fails this item only.
   */
  image?: string | undefined;
  /**
   * How often the member has failed to unpack the content. The third failure is final.
   */
  failures?: number | undefined;
}
/**
 * The progress while a member reads a disk from the backup.
 */
export interface BackupRestoreStatusByteProgress {
  /**
   * The bytes so far.
   */
  done: number;
  /**
   * All bytes. Absent while that is not known, or if only differences are copied.
   */
  total?: number | undefined;
}
