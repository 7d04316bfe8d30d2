// generated from crds/storage-volume.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type {
  InstanceRestore,
  InstanceStatusSwap,
  InstanceStatusRestored,
  InstanceStatusDeletion,
  InstanceStatusRecovery,
} from './instance.ts';
import type { BackupRestoreStatusByteProgress } from './backup-restore.ts';

/**
 * A custom volume, which outlives the instances that use it. Instances attach it with disk.volume in a device, and run on the volume's member. Its files have the same owners in each of those instances.
 */
export interface StorageVolume {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: StorageVolumeSpec;
  status?: StorageVolumeStatus | undefined;
}
/**
 * The desired volume.
 */
export interface StorageVolumeSpec {
  /**
   * The volume's StoragePool. Cannot be changed.
   */
  pool: string;
  /**
   * The Member on which the volume is created. Default: the member of its source snapshot, or of the first instance that uses it. Changing it moves the volume with its snapshots, once no instance uses it. The volume also moves with an instance that is its only user. LXD: --target.
   */
  member?: string | undefined;
  /**
   * The volume's name in its pool on its member, and in "muster storage volume". Volumes on different members or in different pools may have the same one. Default: the name of the object, which is what devices refer to.
   */
  volumeName?: string | undefined;
  /**
   * filesystem: files, for any instance. block: a disk, and iso: a CD-ROM, both for virtual machines. Default filesystem. Cannot be changed. LXD: --type.
   */
  contentType?: ('filesystem' | 'block' | 'iso') | undefined;
  /**
   * Allows several instances to write to the volume, which corrupts a database, and the ordinary file system of a block volume. Set it before the second one attaches the volume. Default false, until LXD's API attaches a file system twice. LXD: security.shared.
   */
  shared?: boolean | undefined;
  /**
   * The size limit, such as 20GiB, on btrfs or with project quotas. It can be changed while the volume is in use. Default: unlimited. A block volume requires a size in any pool, and can only grow. LXD: size.
   */
  size?: string | undefined;
  from?: StorageVolumeFrom | undefined;
  /**
   * Internal. Set by a Transfer or by "muster adopt": no instance may run with the volume while its files are transferred to or from another cluster.
   */
  hold?: string | undefined;
  restore?: StorageVolumeRestore | undefined;
  snapshots?: StorageVolumeSnapshots | undefined;
  /**
   * Free-form keys for your own use; each starts with "user.".
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * The volume's initial content: a Snapshot of another volume in the same namespace, in any pool on any member, or the files of an Image. With a Transfer or an Adoption, it starts empty and is filled from another cluster or by "muster adopt". Used once, and cannot be changed. Default: empty. LXD: lxc storage volume copy.
 */
export interface StorageVolumeFrom {
  /**
   * The kind of that object.
   */
  kind: 'Snapshot' | 'Image' | 'Transfer' | 'Adoption';
  /**
   * Its name.
   */
  name: string;
}
/**
 * Scheduled snapshots, which are taken whether or not the volume is in use.
 */
export interface StorageVolumeSnapshots {
  /**
   * The schedule in UTC: five cron fields (minute, hour, day of the month, month, day of the week), or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; separate several with ", ". LXD: snapshots.schedule.
   */
  schedule?: string | undefined;
  /**
   * How long each snapshot is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default: forever. LXD: snapshots.expiry.
   */
  expiry?: string | undefined;
}
/**
 * What the controllers and the member report.
 */
export interface StorageVolumeStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The member that has it. Set by the controller.
   */
  member?: string | undefined;
  /**
   * Cluster: the volume is on CephFS, so instances on all members can use it at the same time, and its member only manages it. Absent for other volumes.
   */
  scope?: 'Cluster' | undefined;
  /**
   * Internal. The number of moves so far. Members use it to tell which of two copies is older.
   */
  epoch?: number | undefined;
  move?: StorageVolumeStatusMove | undefined;
  /**
   * Internal. The last spec.member that was applied. Only a different value moves the volume. Before the volume is placed, the member that a BackupRestore has chosen for it.
   */
  requestedMember?: string | undefined;
  /**
   * Internal. In a shared pool: the members that may still have the volume attached, until its current member has attached it.
   */
  formerMembers?: string[] | undefined;
  healed?: StorageVolumeStatusHealed | undefined;
  /**
   * The actual size of a block volume.
   */
  diskBytes?: number | undefined;
  /**
   * True if this block volume is a raw volume of its pool, and not a file. In a shared pool, only such a volume can stay attached during a live move.
   */
  rawDisk?: boolean | undefined;
  swap?: StorageVolumeStatusSwap | undefined;
  /**
   * Since when the disk has been in use. Absent if that is the creation of this object.
   */
  diskSince?: string | undefined;
  /**
   * Internal. A disk of an earlier epoch was left behind by a swap, and has data that no other member has.
   */
  setBackEpoch?: number | undefined;
  /**
   * Identifies the current content of the volume. It changes with each restore. An Operation that erases the disk must name it.
   */
  diskID?: string | undefined;
  operation?: StorageVolumeStatusOperation | undefined;
  /**
   * Internal. No longer written.
   */
  pastRequests?: string[] | undefined;
  restored?: StorageVolumeStatusRestored | undefined;
  deletion?: StorageVolumeStatusDeletion | undefined;
  recovery?: StorageVolumeStatusRecovery | undefined;
  /**
   * The path of its files on that member. Absent until the volume is created.
   */
  path?: string | undefined;
  byteProgress?: StorageVolumeStatusByteProgress | undefined;
  /**
   * Placed: it has a member. InUse: an instance refers to it. Ready: it exists and can be used. OverSize is present if its files leave no space within its size after a restore or a resize. SnapshotsTaken is present, and false, while its last scheduled snapshot is missing.
   */
  conditions?: Condition[] | undefined;
}
/**
 * Present while the volume is copied to another member, alone or with the only instance that uses it.
 */
export interface StorageVolumeStatusMove {
  /**
   * The name of that Instance, if any. No other instance can start to use the volume during the move.
   */
  instance?: string | undefined;
  /**
   * The target member.
   */
  to: string;
  /**
   * For a move without an instance. Stopping: the source ends all work on the volume. Copying and Copied: the target fetches it.
   */
  phase?: ('Stopping' | 'Copying' | 'Copied' | 'Failed') | undefined;
  /**
   * Internal. For a move without an instance. Distinguishes this move from an earlier one.
   */
  attempt?: string | undefined;
  /**
   * Why it failed.
   */
  message?: string | undefined;
}
/**
 * The last time that the volume was restored from its instance's standby copy.
 */
export interface StorageVolumeStatusHealed {
  /**
   * The name of that Instance. The failed member keeps the volume's files for as long as that instance's stray.
   */
  instance: string;
  /**
   * The sequence number of the copy.
   */
  serial: number;
  /**
   * The epoch that began with the healing.
   */
  epoch: number;
  /**
   * Internal. The member has turned the copy into the volume, and never does so again.
   */
  promoted?: boolean | undefined;
}
/**
 * Internal. The Operation that the member has to carry out now. The member sets phase.
 */
export interface StorageVolumeStatusOperation {
  /**
   * Its name.
   */
  name: string;
  /**
   * Its uid.
   */
  uid: string;
  /**
   * Its action.
   */
  action: 'Restore';
  /**
   * The disk to replace.
   */
  diskID?: string | undefined;
  /**
   * The snapshot to restore.
   */
  snapshot?: string | undefined;
  /**
   * The progress of a disk replacement. The member reports Started before it changes anything.
   */
  phase?: ('Waiting' | 'Blocked' | 'Started' | 'Done') | undefined;
}
export type StorageVolumeRestore = InstanceRestore;
export type StorageVolumeStatusSwap = InstanceStatusSwap;
export type StorageVolumeStatusRestored = InstanceStatusRestored;
export type StorageVolumeStatusDeletion = InstanceStatusDeletion;
export type StorageVolumeStatusRecovery = InstanceStatusRecovery;
export type StorageVolumeStatusByteProgress = BackupRestoreStatusByteProgress;
