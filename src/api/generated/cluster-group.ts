// generated from crds/cluster-group.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A named set of members that placement can target, such as those with a certain disk, CPU or owner. Members list their groups in spec.groups. Every member starts in the group "default".
 */
export interface ClusterGroup {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec?: ClusterGroupSpec | undefined;
  status?: ClusterGroupStatus | undefined;
}
/**
 * The desired state of the group.
 */
export interface ClusterGroupSpec {
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * What the controllers report.
 */
export interface ClusterGroupStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * InUse is True while a member or an instance refers to the group.
   */
  conditions?: Condition[] | undefined;
}
