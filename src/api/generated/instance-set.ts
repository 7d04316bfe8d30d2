// generated from crds/instance-set.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Maintains a number of instances from one template. When the template changes, they are deleted with their root disks and recreated, one at a time.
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
   * The number of instances, 0 to 1000. Lowering it deletes those with the highest numbers.
   */
  replicas: number;
  template: InstanceSetTemplate;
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
 * What the controllers report.
 */
export interface InstanceSetStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The current number of instances.
   */
  replicas?: number | undefined;
  /**
   * The number of instances that were created from the current template.
   */
  updatedReplicas?: number | undefined;
  /**
   * The number of instances that match their spec, including those that are stopped on request.
   */
  readyReplicas?: number | undefined;
  /**
   * The label selector of the instances.
   */
  selector?: string | undefined;
  /**
   * Ready is True when the desired number of instances exist, and all are ready and have the current template.
   */
  conditions?: Condition[] | undefined;
}
