// generated from crds/backup-restore.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Restores instances, volumes and images that have lost their data from a cluster backup. It never overwrites a disk. "muster backup restore" creates it and uploads the content that it asks for. Deleting it cancels it, and so does a newer BackupRestore of one of its items.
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
   * Entries of the backup's index.json, restored in this order. List images first, then volumes, then instances.
   *
   * @maxItems 1000
   */
  items: BackupRestoreItem[];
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
   * The digest of the unencrypted content, which the member verifies.
   */
  digest: string;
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
   * The items that have started, in the order of spec.items.
   */
  items?: BackupRestoreStatusItem[] | undefined;
  /**
   * Complete or Failed becomes True when it finishes, as for a Job. Ready is True once it has succeeded.
   */
  conditions?: Condition[] | undefined;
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
