// generated from crds/transfer.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { InstanceStatusStandbyCopyCapture } from './instance.ts';

/**
 * Copies or moves an instance with its volumes, or one volume, between this namespace and the one with the same name in a linked cluster, or to another namespace in this cluster. It runs once, and again each time spec.request changes. Deleting it cancels the remaining work.
 */
export interface Transfer {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: TransferSpec;
  status?: TransferStatus | undefined;
}
/**
 * What to transfer, and where.
 */
export interface TransferSpec {
  of: TransferOf;
  /**
   * The ClusterLink to the cluster that has the original. Requires the permission "use" on that link.
   */
  from?: string | undefined;
  /**
   * The ClusterLink to the target cluster, which must also be able to log in here. Requires the permission "use" on that link.
   */
  to?: string | undefined;
  /**
   * The target namespace in this cluster. Requires permission to create instances, volumes and profiles there. LXD: --target-project.
   */
  targetNamespace?: string | undefined;
  /**
   * Copy: creates a stopped copy. Refresh: the same, but an existing stopped copy gets the original's disks and settings. Move: the original is shut down, started on the target, and deleted. Replicate: what a Replicator does for each instance. Default Copy.
   */
  mode?: ('Copy' | 'Refresh' | 'Move' | 'Replicate') | undefined;
  /**
   * The name on the target. Default: the same. Attached volumes keep their names.
   */
  name?: string | undefined;
  /**
   * The StoragePool for all new disks on the target. Default: the one in the devices and the target's profiles.
   */
  pool?: string | undefined;
  /**
   * The target Member. Default: chosen by the scheduler.
   */
  member?: string | undefined;
  /**
   * Moves a virtual machine live. Requires spec.liveMoves in the ClusterLink on both sides. Default false.
   */
  live?: boolean | undefined;
  /**
   * Omits the snapshots; after a move they are lost. Default false. LXD: --instance-only.
   */
  withoutSnapshots?: boolean | undefined;
  /**
   * For Replicate: attached volumes to omit. A Replicator lists those that have their own Transfer.
   *
   * @maxItems 2000
   */
  withoutVolumes?: string[] | undefined;
  /**
   * Any string, such as the time. A new value repeats a finished transfer.
   */
  request?: string | undefined;
}
/**
 * The original.
 */
export interface TransferOf {
  /**
   * The kind of that object.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its name.
   */
  name: string;
}
/**
 * What the controller reports.
 */
export interface TransferStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The user who last changed the spec. The audit log has its deletions in this cluster under that user.
   */
  requestedBy?: string | undefined;
  /**
   * Pending: being validated. Preparing: objects are created on the target. Copying: disks are fetched alongside the existing ones. Applying: they replace those. Snapshots: the snapshots are fetched. Stopping: the original of a move is shut down. MovingLive: instead, it is fetched while it runs. HandingOver: it starts on the target, and the transfer can no longer be cancelled. Tidying: temporary objects are removed.
   */
  phase?:
    | (
        | 'Pending'
        | 'Preparing'
        | 'Copying'
        | 'Applying'
        | 'Snapshots'
        | 'Stopping'
        | 'MovingLive'
        | 'HandingOver'
        | 'Tidying'
        | 'Completed'
        | 'Failed'
      )
    | undefined;
  /**
   * The spec.request that the phase refers to.
   */
  request?: string | undefined;
  /**
   * Internal. Identifies the objects that this run created, on both sides.
   */
  run?: string | undefined;
  /**
   * Internal. Whether the original is stopped for this pass, so that the copy is complete.
   */
  final?: boolean | undefined;
  /**
   * The originals.
   */
  disks?: TransferStatusDisk[] | undefined;
  /**
   * Internal. For a replica: since when the target namespace has been a standby.
   */
  targetSince?: string | undefined;
  /**
   * Internal. The same for the source namespace, if that is also a standby.
   */
  sourceSince?: string | undefined;
  /**
   * Internal. When the current pass requested its snapshots, by this cluster's clock.
   */
  passAt?: string | undefined;
  capture?: TransferStatusCapture | undefined;
  /**
   * The point in time of the last complete copy, which contains all earlier writes.
   */
  copiedAt?: string | undefined;
  /**
   * Why the transfer failed.
   */
  failure?: string | undefined;
  /**
   * Ready is True once the transfer is complete; until then, its message shows the progress.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One root disk or volume.
 */
export interface TransferStatusDisk {
  /**
   * The kind of that object.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its name.
   */
  name: string;
  /**
   * Its uid.
   */
  uid: string;
}
export type TransferStatusCapture = InstanceStatusStandbyCopyCapture;
