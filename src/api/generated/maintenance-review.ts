// generated from crds/maintenance-review.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A question: what would an evacuation, a restore, a round of rebalancing, the failure of a member or its removal do now? The controllers answer once, in the status, and delete the review after ten minutes. Nothing else changes.
 */
export interface MaintenanceReview {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: MaintenanceReviewSpec;
  status?: MaintenanceReviewStatus | undefined;
}
/**
 * The question.
 */
export interface MaintenanceReviewSpec {
  /**
   * What would be done; with Fail, the member would fall silent.
   */
  action: 'Evacuate' | 'Restore' | 'Rebalance' | 'Fail' | 'Remove';
  /**
   * The name of the Member that it is about.
   */
  member?: string | undefined;
  /**
   * Takes the place of spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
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
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * What would happen to each instance; the first 1000.
   */
  instances?: MaintenanceReviewStatusInstance[] | undefined;
  /**
   * How many instances have each action, of all of them.
   */
  counts?:
    | {
        [k: string]: number;
      }
    | undefined;
  /**
   * What holds a removal up unless it is forced, and is lost then.
   */
  obstacles?: string[] | undefined;
  /**
   * Why the evacuation would be refused without ignoreQuorum, the failure would cost the quorum, or the removal would wait.
   */
  quorumProblem?: string | undefined;
  /**
   * Ready is True once it is answered.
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
   * Move to another member; Stop, Save, Kill or Start where it is; or Stay as it is. After a failure: Heal on another member, or be Down. Delete, where the removal of its member is forced.
   */
  action: 'Move' | 'Stop' | 'Save' | 'Kill' | 'Start' | 'Stay' | 'Heal' | 'Down' | 'Delete';
  /**
   * The member that it moves to, or is healed on.
   */
  to?: string | undefined;
  /**
   * Why, how far it is, or what it waits for.
   */
  message?: string | undefined;
}
