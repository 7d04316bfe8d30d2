// generated from crds/maintenance-review.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Previews what an evacuation, a restore, a round of rebalancing, a member's failure or its removal would do now. The controllers write the result to the status once, and delete the review after ten minutes, unless a manifest declares it. Nothing else changes.
 */
export interface MaintenanceReview {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: MaintenanceReviewSpec;
  status?: MaintenanceReviewStatus | undefined;
}
/**
 * What to preview.
 */
export interface MaintenanceReviewSpec {
  /**
   * The action; Fail simulates a member that stops responding.
   */
  action: 'Evacuate' | 'Restore' | 'Rebalance' | 'Fail' | 'Remove';
  /**
   * The name of the Member.
   */
  member?: string | undefined;
  /**
   * For Fail, in place of member. All members of this failure domain fail at once.
   */
  failureDomain?: string | undefined;
  /**
   * Overrides spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
   */
  mode?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
}
/**
 * What the controllers report.
 */
export interface MaintenanceReviewStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * What would happen to each instance; the first 1000.
   */
  instances?: MaintenanceReviewStatusInstance[] | undefined;
  /**
   * The number of instances for each action, counting all instances.
   */
  counts?:
    | {
        [k: string]: number;
      }
    | undefined;
  loss?: MaintenanceReviewStatusLoss | undefined;
  /**
   * What blocks a removal, and is lost if the removal is forced. For an evacuation, the instances that it leaves down or on the member, unless their evacuation mode asks for that. For Rebalance, the violated placement groups that the moves do not repair.
   */
  obstacles?: string[] | undefined;
  /**
   * Why the evacuation would be refused without ignoreQuorum, the failure would lose quorum, or the removal would wait.
   */
  quorumProblem?: string | undefined;
  /**
   * Ready is True once the result is written.
   */
  conditions?: Condition[] | undefined;
}
/**
 * What happens to one instance.
 */
export interface MaintenanceReviewStatusInstance {
  /**
   * The instance, as NAMESPACE/NAME.
   */
  name: string;
  /**
   * Move to another member; Stop, Save, Kill or Start in place; or Stay unchanged. After a failure: Heal on another member, or be Down. Delete, if the removal of its member is forced.
   */
  action: 'Move' | 'Stop' | 'Save' | 'Kill' | 'Start' | 'Stay' | 'Heal' | 'Down' | 'Delete';
  /**
   * The member that it moves to, or is healed on.
   */
  to?: string | undefined;
  /**
   * The reason, the progress, or what it is waiting for.
   */
  message?: string | undefined;
  /**
   * Why it is Down, in CamelCase.
   */
  reason?: string | undefined;
  /**
   * What it is healed from, as in status.healed.disk of an Instance.
   */
  disk?: ('Shared' | 'Standby' | 'Image' | 'Source') | undefined;
  /**
   * The time of the standby copy that it is healed from. For one that is Down, that of a copy which counts.
   */
  copiedAt?: string | undefined;
  backup?: MaintenanceReviewStatusInstanceBackup | undefined;
  /**
   * For Fail, true if the instance is not meant to run anyway.
   */
  stopped?: boolean | undefined;
}
/**
 * For one that is Down, the newest backup that has all its disks and outlasts the failure.
 */
export interface MaintenanceReviewStatusInstanceBackup {
  /**
   * The ID of that backup. Absent if there is none.
   */
  id?: string | undefined;
  /**
   * When that backup started.
   */
  takenAt?: string | undefined;
  /**
   * Why a newer backup of the instance does not count.
   */
  problem?: string | undefined;
}
/**
 * For Fail, the consequences for the whole cluster.
 */
export interface MaintenanceReviewStatusLoss {
  /**
   * The members that fail.
   */
  members: string[];
  /**
   * The number of running instances that are not affected.
   */
  keepRunning: number;
  /**
   * The number of instances that are meant to run, and would be Down.
   */
  outages: number;
  /**
   * The NetworkForwards that would have no target left; the first 1000.
   */
  forwards?: string[] | undefined;
  /**
   * The instances and sets whose spec.mustSurvive covers this failure and is not met; the first 1000.
   */
  unmet?: string[] | undefined;
}
