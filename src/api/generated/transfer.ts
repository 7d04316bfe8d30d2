// generated from crds/transfer.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Copies or moves an instance with its volumes, or one volume, between this namespace and that of the same name in a linked cluster, or to a namespace of this cluster. It is done once, and again whenever spec.request changes. Deleting it calls off what is not done.
 */
export interface Transfer {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: TransferSpec;
  status?: TransferStatus | undefined;
}
/**
 * What is to travel, and where.
 */
export interface TransferSpec {
  of: TransferOf;
  /**
   * The ClusterLink to the cluster that has the original. It takes the right "use" on that link.
   */
  from?: string | undefined;
  /**
   * The ClusterLink to the cluster that gets it, which has to be able to log in here too. It takes the right "use" on that link.
   */
  to?: string | undefined;
  /**
   * The namespace of this cluster that gets it. It takes the rights to create instances, volumes and profiles there. LXD: --target-project.
   */
  targetNamespace?: string | undefined;
  /**
   * Copy: a new one, stopped. Refresh: the same, or else the stopped one of that name gets the disks and settings of the original. Move: the original is shut down, goes on there, and is deleted. Replicate: what a Replicator does for each instance. Default Copy.
   */
  mode?: ('Copy' | 'Refresh' | 'Move' | 'Replicate') | undefined;
  /**
   * What it is called there. Default the same. Volumes that go along keep their names.
   */
  name?: string | undefined;
  /**
   * The StoragePool there for all disks that are new. Default: what its devices and the profiles there say.
   */
  pool?: string | undefined;
  /**
   * The Member there on which it is made. Default: where placement puts it.
   */
  member?: string | undefined;
  /**
   * Whether a virtual machine keeps running while it moves. It takes spec.liveMoves in the ClusterLink on both sides. Default false.
   */
  live?: boolean | undefined;
  /**
   * Whether its snapshots stay behind; after a move they are lost. Default false. LXD: --instance-only.
   */
  withoutSnapshots?: boolean | undefined;
  /**
   * For Replicate: volumes that the instance names and that do not go along. A Replicator lists those that have a Transfer of their own.
   *
   * @maxItems 2000
   */
  withoutVolumes?: string[] | undefined;
  /**
   * Any text, such as the time. With another one, a transfer that has ended is done again.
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
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Pending: it is checked. Preparing: objects are made there. Copying: disks are fetched beside those that are there. Applying: they take their place. Snapshots: those are fetched. Stopping: the original of a move is shut down. MovingLive: instead, it is fetched while it runs. HandingOver: it starts there, and can no longer be called off. Tidying: what only the transfer needed is removed.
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
   * The spec.request that the phase is about.
   */
  request?: string | undefined;
  /**
   * Tells what this run has made, on both sides, from what others have.
   */
  run?: string | undefined;
  /**
   * Whether the original stands still for this pass, so that the copy lacks nothing.
   */
  final?: boolean | undefined;
  /**
   * The originals.
   */
  disks?: TransferStatusDisk[] | undefined;
  /**
   * Of a replica, since when the namespace that gets it has been a standby.
   */
  targetSince?: string | undefined;
  /**
   * The same of the namespace that it comes from, if that is a standby too.
   */
  sourceSince?: string | undefined;
  /**
   * When the present pass asked for its snapshots, by the clock of this cluster.
   */
  passAt?: string | undefined;
  /**
   * The moment that the last whole copy holds; what was written before it is there.
   */
  copiedAt?: string | undefined;
  /**
   * Why it was given up.
   */
  failure?: string | undefined;
  /**
   * Ready is True once it is completed, and says until then what it does or waits for.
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
