// generated from crds/placement-group.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A policy for distributing related instances over the members. Instances refer to the group in spec.placement.placementGroup. It applies when an instance is placed. Changing it moves nothing, unless spec.autoRepair or the Cluster's rebalancing is on; the condition Satisfied reports a violation.
 */
export interface PlacementGroup {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: PlacementGroupSpec;
  status?: PlacementGroupStatus | undefined;
}
/**
 * The placement policy.
 */
export interface PlacementGroupSpec {
  /**
   * spread: on as many members as possible. compact: all on one member. LXD: policy.
   */
  policy: 'spread' | 'compact';
  /**
   * What happens when the policy cannot be met. strict: the instance is not placed, as its Placed condition reports; with spread, that means at most one instance per member. permissive: the next best member is used. Stopped instances also count. LXD: rigor.
   */
  rigor: 'strict' | 'permissive';
  /**
   * The unit over which instances are spread or packed: member, the default, or failureDomain. Spreading over one also prefers to spread over the other.
   */
  scope?: ('member' | 'failureDomain') | undefined;
  /**
   * Whether instances move when a strict group is violated: one at a time, and within their disruption budgets. A move restarts an instance, unless it is live. Without this field, they move only if the Cluster's rebalancing is on.
   */
  autoRepair?: boolean | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * What the controllers report.
 */
export interface PlacementGroupStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The instances in the group, in alphabetical order.
   */
  usedBy?: string[] | undefined;
  /**
   * The number of the group's instances on each member; members without any are omitted.
   */
  memberCounts?: PlacementGroupStatusMemberCount[] | undefined;
  /**
   * Satisfied is False while the placed instances of a strict group break its policy. The reason is Violated if no repair is asked for, and otherwise Progressing, RepairWaiting or CannotRepair. InUse is True while an instance refers to the group; deletion waits until then.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The count for one member.
 */
export interface PlacementGroupStatusMemberCount {
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * The number of the group's instances on that member, running or not.
   */
  count: number;
}
