// generated from crds/operation.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { BackupRestoreTrashItem, BackupRestoreStatusByteProgress } from './backup-restore.ts';

/**
 * A one-off action on an instance or volume. The cluster carries it out once, with the permissions of the user who created it, whether or not that client stays connected. Only spec.cancel and spec.ttlSecondsAfterFinished can be changed. LXD: operations.
 */
export interface Operation {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: OperationSpec;
  status?: OperationStatus | undefined;
}
/**
 * The requested action.
 */
export interface OperationSpec {
  /**
   * Restart: shut the instance down and start it again. ForceStop: kill it, and set its spec.running to false. Restore: replace the disk with a snapshot. Rebuild: recreate the root disk from an image. Copy: create a stopped instance or a volume from it. Publish: create an Image from it. RestoreBackup: recreate it from a RestorePoint. RestoreTrash: bring it back from a TrashItem. Rename: give the instance the name in to.name. Move: move its root disk into another pool on the same member. Those two require feature level 7. Volumes support Restore, Copy, RestoreBackup and RestoreTrash.
   */
  action:
    | 'Restart'
    | 'ForceStop'
    | 'Restore'
    | 'Rebuild'
    | 'Copy'
    | 'Publish'
    | 'RestoreBackup'
    | 'RestoreTrash'
    | 'Rename'
    | 'Move';
  of: OperationOf;
  /**
   * For Copy: also copies the volumes that only the instance writes, as NAME-VOLUME; it attaches the others read-only. For Restore: brings back the snapshot's volumes too, all or none. Default true if there are such volumes, so a snapshot without them needs false.
   */
  withVolumes?: boolean | undefined;
  /**
   * For Restore and Rebuild: erases the replaced disk instead of keeping it in the trash, which a pool that is short of space requires. A restore with volumes still uses the trash as far as space allows. Default false.
   */
  purge?: boolean | undefined;
  /**
   * For Restore of an instance: also brings back the settings that the snapshot holds, before the disk. The placement, the image and the root disk's device stay as they are. Default false.
   */
  withSettings?: boolean | undefined;
  /**
   * For Restart: kill the instance instead of waiting for its shutdown, even if its spec is not resolved. Default false.
   */
  force?: boolean | undefined;
  /**
   * Required for Restore and Rebuild: the status.diskID of the instance or volume. The ID changes whenever the disk is replaced, so the same manifest cannot erase a disk twice. RestoreBackup and RestoreTrash need it to overwrite an instance or volume that exists.
   */
  diskID?: string | undefined;
  /**
   * The name of a Snapshot of the instance or volume, such as web.before. Required for Restore. Copy and Publish use a temporary snapshot of the current disk by default.
   */
  snapshot?: string | undefined;
  /**
   * For Rebuild: the Image to use, which becomes spec.image of the instance. The default is its current image.
   */
  image?: string | undefined;
  /**
   * Required for Move: the StoragePool that gets the root disk and its snapshots. Neither pool may be shared.
   */
  pool?: string | undefined;
  /**
   * Required for RestoreBackup: the name of a RestorePoint in the same namespace.
   */
  restorePoint?: string | undefined;
  trashItem?: OperationTrashItem | undefined;
  /**
   * For RestoreBackup and RestoreTrash: replace the instance or volume if it exists, and the content of an instance's volumes. Each former disk is kept as a Snapshot, or in the trash if it is swapped with an item. Default false.
   */
  overwrite?: boolean | undefined;
  /**
   * For RestoreBackup of an instance: attach the volumes that still exist as they are, instead of restoring their content. Default false.
   */
  keepVolumes?: boolean | undefined;
  to?: OperationTo | undefined;
  /**
   * Set to true to cancel the operation; deleting the object does the same. A shutdown or a disk replacement that has begun runs to its end. Default false.
   */
  cancel?: boolean | undefined;
  /**
   * The operation fails if it has not finished this long after its creation. Default 86400 (one day), or a week once it copies disks.
   */
  timeoutSeconds?: number | undefined;
  /**
   * The object is deleted this long after it has finished. Default 3600. An Operation that was applied rather than created has no default, because a GitOps tool would apply it again.
   */
  ttlSecondsAfterFinished?: number | undefined;
  /**
   * Internal. No longer written. A stored operation with it fails, and changes nothing.
   */
  request?: string | undefined;
}
/**
 * The instance or volume. It must exist, or be in the RestorePoint or TrashItem.
 */
export interface OperationOf {
  /**
   * The kind of that object.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its name, in the same namespace.
   */
  name: string;
}
/**
 * Required for Copy, Publish and Rename: the object to create in the same namespace. It is deleted if the operation fails or is cancelled. For RestoreBackup and RestoreTrash: another name to restore to.
 */
export interface OperationTo {
  /**
   * Its name.
   */
  name: string;
  /**
   * For Copy: a JSON merge patch for the spec of the copy. An instance starts from the spec of the original without its addresses and placement, and a volume from its pool, size and content type.
   */
  patch?: object | undefined;
  /**
   * For Publish: if the Image exists, give it the new content. It keeps its old content on failure. Default false.
   */
  replace?: boolean | undefined;
  /**
   * For Rename: keep the new Instance if the rename cannot begin. The operation then waits for a fix. If the original is deleted, it fails, and that Instance stays Stalled. Default false.
   */
  keep?: boolean | undefined;
  /**
   * For Publish: spec.source.compression of the Image.
   */
  compression?: ('bzip2' | 'gzip' | 'none' | 'xz' | 'zstd') | undefined;
}
/**
 * What the controller reports.
 */
export interface OperationStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Pending until the controller has seen it, then Running. Succeeded, Failed and Cancelled are final, and are set after temporary objects have been deleted.
   */
  phase?: ('Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Cancelled') | undefined;
  /**
   * What the running operation is doing or waiting for.
   */
  progress?: string | undefined;
  /**
   * When its outcome was decided.
   */
  finishedAt?: string | undefined;
  requester?: OperationStatusRequester | undefined;
  /**
   * Internal. The uid of the instance or volume. A later object with the same name is left alone.
   */
  targetUID?: string | undefined;
  formerRoot?: OperationStatusFormerRoot | undefined;
  /**
   * True once the action has taken effect: the instance has stopped, the disk was replaced, or the copy or Image exists, or a rename, a move or the restore of a backup was requested. The operation then waits until the result is ready.
   */
  applied?: boolean | undefined;
  outcome?: OperationStatusOutcome | undefined;
  byteProgress?: OperationStatusByteProgress | undefined;
  /**
   * As on a Job, Complete is true once it has succeeded, and Failed once it has failed or was cancelled. Ready has its progress, and is true once it has succeeded.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The user who created it, and whose permissions it uses. Set by the API server.
 */
export interface OperationStatusRequester {
  /**
   * The user name.
   */
  name: string;
  /**
   * The user's groups at that time.
   */
  groups: string[];
}
/**
 * Internal. The root device before a Move, which a failure restores.
 */
export interface OperationStatusFormerRoot {
  /**
   * Its name.
   */
  device: string;
  /**
   * The pool that it named.
   */
  pool?: string | undefined;
  /**
   * True if the instance had no such device of its own.
   */
  inherited?: boolean | undefined;
}
/**
 * Internal. The final phase, recorded before the cleanup.
 */
export interface OperationStatusOutcome {
  /**
   * The phase.
   */
  phase: 'Succeeded' | 'Failed' | 'Cancelled';
  /**
   * The reason of its conditions.
   */
  reason: string;
  /**
   * The message of its conditions.
   */
  message: string;
}
export type OperationTrashItem = BackupRestoreTrashItem;
export type OperationStatusByteProgress = BackupRestoreStatusByteProgress;
