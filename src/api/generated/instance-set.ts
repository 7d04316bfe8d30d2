// generated from crds/instance-set.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Keeps a number of instances of one template. When the template changes they are deleted, with their root disks, and made anew, one after the other.
 */
export interface InstanceSet {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: InstanceSetSpec;
  status?: InstanceSetStatus | undefined;
}
/**
 * The instances that you want.
 */
export interface InstanceSetSpec {
  /**
   * How many, 0 to 1000. When it is lowered, those with the highest numbers are deleted.
   */
  replicas: number;
  template: InstanceSetTemplate;
}
/**
 * What each of them is made from.
 */
export interface InstanceSetTemplate {
  metadata?: InstanceSetTemplateMetadata | undefined;
  /**
   * The spec of an Instance, and checked as one; see "kubectl explain instance.spec". A PlacementGroup in its placement spreads them over the members.
   */
  spec: object;
}
/**
 * What each has besides its name.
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
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * How many instances it has.
   */
  replicas?: number | undefined;
  /**
   * How many of them were made from the present template.
   */
  updatedReplicas?: number | undefined;
  /**
   * How many of them are as their spec wants them, also one that was told to stop.
   */
  readyReplicas?: number | undefined;
  /**
   * The label selector that finds them.
   */
  selector?: string | undefined;
  /**
   * Ready is True when it has as many as wanted, all of the present template and ready.
   */
  conditions?: Condition[] | undefined;
}
