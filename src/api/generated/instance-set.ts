// generated from crds/instance-set.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Maintains a number of instances from one template. When the template changes, they are deleted with their root disks and recreated, one at a time, unless updateStrategy.type is InPlace.
 */
export interface InstanceSet {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: InstanceSetSpec;
  status?: InstanceSetStatus | undefined;
}
/**
 * The desired instances.
 */
export interface InstanceSetSpec {
  /**
   * The number of instances, 0 to 1000. Lowering it stops those with the highest numbers, and keeps their disks for a later scale-up. With the update strategy Replace, it deletes them.
   */
  replicas: number;
  template: InstanceSetTemplate;
  mustSurvive?: InstanceSetMustSurvive | undefined;
  updateStrategy?: InstanceSetUpdateStrategy | undefined;
  /**
   * Holds rollouts and restarts. The set still scales, with the template of its last complete rollout. A rollback that has begun continues. Default false.
   */
  paused?: boolean | undefined;
  /**
   * Any string, such as the time. Each change restarts the running instances within the limits of updateStrategy, and keeps their disks. Removing the field has no effect. Set by "muster rollout restart".
   */
  restartedAt?: string | undefined;
  /**
   * How long an updated instance must stay ready before the rollout continues. Default 0.
   */
  minReadySeconds?: number | undefined;
  /**
   * How long an updated instance may take to become ready. After that, the set reports ProgressDeadlineExceeded and keeps waiting, unless updateStrategy.onFailure is Restore. Default 600.
   */
  progressDeadlineSeconds?: number | undefined;
  /**
   * How many former templates are kept for "muster rollout undo". Default 10. Fewer are kept if they exceed 256 KiB together.
   */
  revisionHistoryLimit?: number | undefined;
  /**
   * StorageVolumes to create for each instance, named CLAIM-INSTANCE, such as data-web-0. A disk device of the template attaches one by naming the claim in disk.volume. The volumes outlive the instances and the set, and an existing volume with that name is used as it is. Cannot be changed.
   *
   * @maxItems 8
   */
  volumeClaimTemplates?: InstanceSetVolumeClaimTemplate[] | undefined;
}
/**
 * The template for each instance.
 */
export interface InstanceSetTemplate {
  metadata?: InstanceSetTemplateMetadata | undefined;
  /**
   * An Instance spec, validated as one; see "kubectl explain instance.spec". A PlacementGroup in its placement spreads the instances over the members.
   */
  spec: object;
}
/**
 * Metadata for each instance.
 */
export interface InstanceSetTemplateMetadata {
  /**
   * Its labels. The label muster.dev/instance-set is added, with the name of the set.
   */
  labels?:
    | {
        [k: string]: string;
      }
    | undefined;
}
/**
 * Declares that enough replicas must keep running, or be healed, whichever member fails. The condition Survivable reports whether that would be so, and a plan reports a change that ends it. It does not change placement or healing.
 */
export interface InstanceSetMustSurvive {
  /**
   * What may fail; default Member. FailureDomain means all members of any one failure domain.
   */
  loss?: ('Member' | 'FailureDomain') | undefined;
  /**
   * The number of replicas that must be left; default 1.
   */
  minReplicas?: number | undefined;
}
/**
 * How a change of the template reaches the instances.
 */
export interface InstanceSetUpdateStrategy {
  /**
   * InPlace: each instance is changed, and restarted if the change needs it. It keeps its root disk, so the image, the type and the pool cannot change. Replace declares the root disks disposable: each instance is deleted and recreated. The default is like InPlace, but allows maxSurge and refuses a change of cloudInit, which would not run again.
   */
  type?: ('Replace' | 'InPlace') | undefined;
  /**
   * What follows if an instance is not ready within progressDeadlineSeconds. Halt, the default: no other is changed until it is ready or the template changes. Restore: every changed instance gets back its former spec and disks, from a snapshot, and loses what it has written since.
   */
  onFailure?: ('Halt' | 'Restore') | undefined;
  /**
   * Whether Restore includes the volumes that only the instance writes, as it does by default. True also makes Restore the default of onFailure.
   */
  withVolumes?: boolean | undefined;
  /**
   * How many instances may be unavailable during a rollout: a number up to 1000, or a percentage of replicas, rounded down. Default 1. It can be 0 only with maxSurge; without, a percentage allows at least 1.
   */
  maxUnavailable?: number | string | undefined;
  /**
   * How many temporary instances are added during a rollout: a number up to 1000, or a percentage of replicas, rounded up. Default 0. Not supported with InPlace or volumeClaimTemplates.
   */
  maxSurge?: number | string | undefined;
}
/**
 * The template of one volume per instance.
 */
export interface InstanceSetVolumeClaimTemplate {
  metadata: InstanceSetVolumeClaimTemplateMetadata;
  spec: InstanceSetVolumeClaimTemplateSpec;
}
/**
 * Metadata for each volume.
 */
export interface InstanceSetVolumeClaimTemplateMetadata {
  /**
   * The name of the claim.
   */
  name: string;
}
/**
 * These fields of a StorageVolume spec.
 */
export interface InstanceSetVolumeClaimTemplateSpec {
  /**
   * The StoragePool of the volumes.
   */
  pool: string;
  /**
   * The size limit of each volume, such as 20GiB. Default unlimited.
   */
  size?: string | undefined;
  /**
   * filesystem, the default, or block for virtual machines.
   */
  contentType?: ('filesystem' | 'block') | undefined;
}
/**
 * What the controllers report.
 */
export interface InstanceSetStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The user who last changed the spec. The audit log has the deletions of replicas under that user.
   */
  requestedBy?: string | undefined;
  /**
   * Internal. The profiles of its templates that a user who may not get all Secrets and ConfigMaps has named.
   */
  profileLimits?: InstanceSetStatusProfileLimit[] | undefined;
  /**
   * The current number of instances, without those that a scale-down has stopped.
   */
  replicas?: number | undefined;
  /**
   * The number of instances that have the current template.
   */
  updatedReplicas?: number | undefined;
  /**
   * The number of instances that are running and ready. A stopped or frozen instance does not count.
   */
  readyReplicas?: number | undefined;
  /**
   * The label selector of the instances.
   */
  selector?: string | undefined;
  /**
   * The hash of the template of the last complete rollout.
   */
  stableHash?: string | undefined;
  /**
   * The current template and former ones, oldest first.
   */
  revisions?: InstanceSetStatusRevision[] | undefined;
  rollout?: InstanceSetStatusRollout | undefined;
  /**
   * Ready is True when the desired number of instances exist, and all have the current template and are ready, or stopped if the template says so. Otherwise it has the progress of the rollout, or why it failed.
   */
  conditions?: Condition[] | undefined;
}
/**
 * What a profile that is created later may reference.
 */
export interface InstanceSetStatusProfileLimit {
  /**
   * The name of the Profile.
   */
  name: string;
  /**
   * The UID of the Profile that had this name then, to which no limit applies.
   */
  uid?: string | undefined;
  /**
   * What the user who named the profile could get, at most 100 entries.
   */
  readable?: string[] | undefined;
}
/**
 * One template.
 */
export interface InstanceSetStatusRevision {
  /**
   * Its number. A template that is used again gets a new number.
   */
  revision: number;
  /**
   * The value of the label muster.dev/template-hash on its instances.
   */
  hash: string;
  /**
   * When it became the current template.
   */
  createdAt: string;
  /**
   * The annotation kubernetes.io/change-cause of the set at that time, up to 256 characters.
   */
  changeCause?: string | undefined;
  /**
   * The value of spec.template.
   */
  template: object;
}
/**
 * The in-place rollout that is in progress, or that failed for the current template.
 */
export interface InstanceSetStatusRollout {
  /**
   * Identifies this attempt. Its snapshots are named INSTANCE.rollout-ID.
   */
  id: string;
  /**
   * The hash of the template that it rolls out.
   */
  hash: string;
  /**
   * Updating, then RollingBack if an instance does not become ready. RolledBack and RollbackFailed are final; the latter keeps the snapshots.
   */
  phase: 'Updating' | 'RollingBack' | 'RolledBack' | 'RollbackFailed';
  /**
   * Why it failed.
   */
  message?: string | undefined;
  /**
   * Internal. The instances that it has begun to change, with what a rollback needs.
   */
  replicas?: InstanceSetStatusRolloutReplica[] | undefined;
}
/**
 * One instance, as it was before the change.
 */
export interface InstanceSetStatusRolloutReplica {
  /**
   * The name of the instance.
   */
  name: string;
  /**
   * The uid of the instance.
   */
  uid: string;
  /**
   * The hash of its former template.
   */
  hash: string;
  /**
   * The fields of its former spec that differed from that template, as JSON.
   */
  overrides?: string | undefined;
  /**
   * The disk that its snapshot is of. Absent if it had no disk.
   */
  diskID?: string | undefined;
  /**
   * Whether it was ready, so that a rollback waits for it.
   */
  wasReady?: boolean | undefined;
  /**
   * Since when it has been ready with the new template.
   */
  readySince?: string | undefined;
  /**
   * When its progress deadline began.
   */
  unreadySince?: string | undefined;
}
