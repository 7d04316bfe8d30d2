// generated from crds/storage-volume.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A disk of its own, which outlives the instances that use it: they name it in disk.volume of a device. It is on one member, and so are they. Files belong inside each of them to the same users.
 */
export interface StorageVolume {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: StorageVolumeSpec;
  status?: StorageVolumeStatus | undefined;
}
/**
 * The volume that you want.
 */
export interface StorageVolumeSpec {
  /**
   * The StoragePool that keeps it. Cannot be changed.
   */
  pool: string;
  /**
   * The Member on which it is made. Default: that of the snapshot that it begins with, or of the first instance that uses it. A change moves it there with its snapshots, once no instance uses it. It also moves with an instance that is its only user. LXD: --target.
   */
  member?: string | undefined;
  /**
   * What it is called in its pool on its member, and in "muster storage volume". Volumes on different members or in different pools may have the same. Default: the name of the object, which is what devices refer to.
   */
  volumeName?: string | undefined;
  /**
   * filesystem: files, for any instance. block: a disk, and iso: a CD, both for virtual machines. Default filesystem. Cannot be changed. LXD: --type.
   */
  contentType?: ('filesystem' | 'block' | 'iso') | undefined;
  /**
   * Whether several machines may have a block volume while one of them can write to it, which ruins an ordinary file system. It counts when a machine gets the volume. Default false. LXD: security.shared.
   */
  shared?: boolean | undefined;
  /**
   * How much it may hold, such as 20GiB, on btrfs or with project quotas. It can be changed while it is used. Default as much as the pool has. A block volume needs one, in any pool, and only grows. LXD: size.
   */
  size?: string | undefined;
  from?: StorageVolumeFrom | undefined;
  /**
   * Set by a Transfer or by "muster adopt": no instance runs with it, because its files have not arrived from another cluster or are leaving for one.
   */
  hold?: string | undefined;
  restore?: StorageVolumeRestore | undefined;
  snapshots?: StorageVolumeSnapshots | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * What it begins with: a Snapshot of another volume in the same namespace, in any pool of any member, or the files of an Image; with a Transfer it begins empty, and gets its files from another cluster; with an Adoption from "muster adopt". Used once, and cannot be changed. Default nothing. LXD: lxc storage volume copy.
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
 * Goes back to a Snapshot of this volume, once whenever this changes and no running instance uses it. What was written since is lost. Leave it there or take it away, neither does anything. LXD: lxc storage volume restore.
 */
export interface StorageVolumeRestore {
  /**
   * The name of the Snapshot, in the same namespace.
   */
  snapshot: string;
  /**
   * Any text, such as the time: another one restores the same snapshot once more.
   */
  request?: string | undefined;
}
/**
 * Snapshots that are taken of it on a schedule, whether it is in use or not.
 */
export interface StorageVolumeSnapshots {
  /**
   * When, in UTC: five fields as cron has them (minute, hour, day of the month, month, day of the week), or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; several separated by ", ". LXD: snapshots.schedule.
   */
  schedule?: string | undefined;
  /**
   * How long each is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default for ever. LXD: snapshots.expiry.
   */
  expiry?: string | undefined;
}
/**
 * What the controllers and the member report.
 */
export interface StorageVolumeStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The member that has it. Set by the controller.
   */
  member?: string | undefined;
  /**
   * Cluster: it is on CephFS, and instances on all members can use it at once. Its member only looks after it. Absent for other volumes.
   */
  scope?: 'Cluster' | undefined;
  /**
   * How often it has moved. Members tell by it which of two copies is the older one.
   */
  epoch?: number | undefined;
  move?: StorageVolumeStatusMove | undefined;
  /**
   * The value of spec.member that was last carried out. Only another value moves the volume.
   */
  requestedMember?: string | undefined;
  /**
   * In a shared pool, until its member has attached it, those that may still hold it.
   */
  formerMembers?: string[] | undefined;
  healed?: StorageVolumeStatusHealed | undefined;
  /**
   * The size that a block volume has been given.
   */
  diskBytes?: number | undefined;
  restored?: StorageVolumeStatusRestored | undefined;
  recovery?: StorageVolumeStatusRecovery | undefined;
  /**
   * Where its files are on that member. Absent until it is made.
   */
  path?: string | undefined;
  /**
   * Placed: it has a member. InUse: an instance names it. Ready: it is there and can be used. Each condition says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * Present while it is copied to another member, alone or with the only instance that uses it.
 */
export interface StorageVolumeStatusMove {
  /**
   * The name of that Instance, if any. No other one can begin to use the volume meanwhile.
   */
  instance?: string | undefined;
  /**
   * The member that it goes to.
   */
  to: string;
  /**
   * Without an instance. Stopping: its member ends all work on it. Copying and Copied: the target fetches it.
   */
  phase?: ('Stopping' | 'Copying' | 'Copied' | 'Failed') | undefined;
  /**
   * Without an instance. Tells this move from an earlier one.
   */
  attempt?: string | undefined;
  /**
   * Why it has failed.
   */
  message?: string | undefined;
}
/**
 * The last time that it went on from the standby copy of its user.
 */
export interface StorageVolumeStatusHealed {
  /**
   * The name of that Instance. The failed member keeps its files as long as the stray of that one.
   */
  instance: string;
  /**
   * Which copy it was.
   */
  serial: number;
  /**
   * The epoch that began with it.
   */
  epoch: number;
}
/**
 * What spec.restore said when that was last carried out.
 */
export interface StorageVolumeStatusRestored {
  /**
   * The name of the Snapshot.
   */
  snapshot: string;
  /**
   * The text that was given with it.
   */
  request?: string | undefined;
}
/**
 * Set by "muster backup restore": if its content is gone, it is made from this one. One that is there is never touched. Its member takes this away once it has one.
 */
export interface StorageVolumeStatusRecovery {
  /**
   * The name of the backup, for people.
   */
  backup: string;
  /**
   * That of the disk in it, which is brought to the member as the content of an Image.
   */
  digest: string;
}
