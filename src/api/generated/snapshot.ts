// generated from crds/snapshot.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { OperationOf } from './operation.ts';

/**
 * A point-in-time copy of an instance's root disk or of a StorageVolume. It is taken when the object is created, even while instances are writing, and is deleted with the object or with its instance or volume. To restore it, name it in an Operation; to create a new one from it, name it in spec.from.
 */
export interface Snapshot {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: SnapshotSpec;
  status?: SnapshotStatus | undefined;
}
/**
 * The desired snapshot.
 */
export interface SnapshotSpec {
  of: SnapshotOf;
  /**
   * The name of an Image in the same namespace to use as the content, instead of the current disk. Imports use this to recreate snapshots. The Image may be deleted once the snapshot is taken.
   */
  image?: string | undefined;
  from?: SnapshotFrom | undefined;
  renamedFrom?: SnapshotRenamedFrom | undefined;
  /**
   * The names of the Snapshots to take at one moment, including this one. Each must have the same list, and all their disks must be on one member. The commands in spec.backup of their instances run before and after. A snapshot in a group is not retried after a failure. Backups set this. Cannot be changed.
   *
   * @minItems 1
   * @maxItems 256
   */
  group?: string[] | undefined;
  /**
   * Also takes a Snapshot of each volume that only the instance writes, at the same instant. Those are restored and deleted together with this one. Default true if there is such a volume. Cannot be changed.
   */
  withVolumes?: boolean | undefined;
  /**
   * Internal. The uid of the Snapshot whose withVolumes has created this one.
   */
  partOf?: string | undefined;
  capture?: SnapshotCapture | undefined;
  /**
   * The instance's settings, or the volume's config, when the Snapshot was created, as JSON. A restore with settings and LXD's clients use them. Set by the API server, or by whatever recreates a snapshot. Cannot be changed.
   */
  settings?: string | undefined;
  /**
   * Renames a snapshot: the name of a Snapshot of the same instance or volume. This one takes over its content and its spec, and that object is deleted in the same write. Has no effect after the creation.
   */
  replaces?: string | undefined;
  /**
   * Includes the memory state of a running virtual machine, which resumes from that point when the snapshot is restored. Default false. LXD: lxc snapshot --stateful.
   */
  stateful?: boolean | undefined;
  /**
   * When the snapshot is deleted automatically, such as 2027-01-31T12:00:00Z. Default never. One that a manifest creates after this time is not taken, and stays. LXD: expires_at.
   */
  expiresAt?: string | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * Internal. Set by a Transfer: a Snapshot in the namespace with the same name in a linked cluster, used as the content instead of the current disk. Requires the permission "use" on that link. Cannot be changed.
 */
export interface SnapshotFrom {
  /**
   * The ClusterLink. A linked cluster that writes this field always gets its own link.
   */
  cluster?: string | undefined;
  /**
   * Instead of cluster: the namespace in this cluster that has the snapshot.
   */
  namespace?: string | undefined;
  /**
   * The name of the source snapshot.
   */
  name: string;
  /**
   * The uid of the source snapshot.
   */
  uid: string;
  /**
   * When the source snapshot was taken.
   */
  takenAt?: string | undefined;
}
/**
 * Internal. Set when an instance or a snapshot is renamed: the Snapshot that this one replaces. No new snapshot is taken.
 */
export interface SnapshotRenamedFrom {
  /**
   * The name that it had.
   */
  name: string;
  /**
   * The uid that it had.
   */
  uid: string;
  /**
   * When it was taken.
   */
  takenAt: string;
  /**
   * The status.sequence that it had.
   */
  sequence?: number | undefined;
}
/**
 * Internal. The status.capture of the original, if this snapshot was renamed, transferred or imported.
 */
export interface SnapshotCapture {
  /**
   * Instant: its disks are as they were at one instant. Hooks: the same, after the command in spec.backup.before. Torn: the instance ran again before the copy ended. Unknown, or absent: this was not recorded.
   */
  consistency?: ('Hooks' | 'Instant' | 'Torn' | 'Unknown') | undefined;
  /**
   * The writable volumes that were attached, but were not captured at that instant.
   *
   * @maxItems 1000
   */
  missingVolumes?: string[] | undefined;
  /**
   * The volumes that a restore brings back together with the root disk.
   *
   * @maxItems 255
   */
  volumes?: SnapshotCaptureVolume[] | undefined;
}
/**
 * One volume.
 */
export interface SnapshotCaptureVolume {
  /**
   * The name of the StorageVolume.
   */
  name: string;
  /**
   * The name of its Snapshot.
   */
  snapshot: string;
}
/**
 * What the controllers and the member report.
 */
export interface SnapshotStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The member that stores the snapshot, together with its disk. Set by the controller.
   */
  member?: string | undefined;
  /**
   * When the snapshot was taken; absent until then. It does not contain later writes.
   */
  takenAt?: string | undefined;
  /**
   * Orders the snapshots that were taken within one second. A later one has a higher value.
   */
  sequence?: number | undefined;
  capture?: SnapshotStatusCapture | undefined;
  /**
   * Placed: it has a member. Ready: it has been taken and is available. VolumesRequested is False if a Snapshot for withVolumes was refused. Expired: a manifest created it after spec.expiresAt, so it is not taken.
   */
  conditions?: Condition[] | undefined;
}
export type SnapshotOf = OperationOf;
export type SnapshotStatusCapture = SnapshotCapture;
