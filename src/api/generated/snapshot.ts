// generated from crds/snapshot.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * The root disk of an instance, or a StorageVolume, as it was at one moment. It is taken when the object is made, also while instances write to it, and goes with the object or with what it is of. To go back to it, name it in spec.restore of that; to begin another instance or volume with it, in spec.from of the new one.
 */
export interface Snapshot {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: SnapshotSpec;
  status?: SnapshotStatus | undefined;
}
/**
 * The snapshot that you want.
 */
export interface SnapshotSpec {
  of: SnapshotOf;
  /**
   * The name of an Image of the same namespace, which it holds in place of the disk as it is now. So an instance that is imported gets its snapshots back. The Image may go once the snapshot is taken.
   */
  image?: string | undefined;
  from?: SnapshotFrom | undefined;
  renamedFrom?: SnapshotRenamedFrom | undefined;
  /**
   * Whether it holds the memory of a running virtual machine too, which goes on from that moment when the snapshot is restored. Default false. LXD: lxc snapshot --stateful.
   */
  stateful?: boolean | undefined;
  /**
   * When it is deleted by itself, such as 2027-01-31T12:00:00Z. Default never. LXD: expires_at.
   */
  expiresAt?: string | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * What is to be kept as it is now. Cannot be changed.
 */
export interface SnapshotOf {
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
 * Set by a Transfer: a Snapshot in the namespace of the same name in a linked cluster, which it holds in place of the disk as it is now. It takes the right "use" on that link. Cannot be changed.
 */
export interface SnapshotFrom {
  /**
   * The ClusterLink. For a linked cluster that writes this, always its own.
   */
  cluster?: string | undefined;
  /**
   * Instead of cluster: the namespace of this cluster that has it.
   */
  namespace?: string | undefined;
  /**
   * Its name there.
   */
  name: string;
  /**
   * Its uid there.
   */
  uid: string;
  /**
   * When it was taken there.
   */
  takenAt?: string | undefined;
}
/**
 * Set by the controller when an instance is renamed: the Snapshot as which this one was taken. Nothing is taken anew.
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
}
/**
 * What the controllers and the member report.
 */
export interface SnapshotStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The member that has it, beside the disk that it was taken of. Set by the controller.
   */
  member?: string | undefined;
  /**
   * When it was taken. Absent until then; what is written to the disk later is not in it.
   */
  takenAt?: string | undefined;
  /**
   * Placed: it has a member. Ready: it is taken and there. Each condition says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
