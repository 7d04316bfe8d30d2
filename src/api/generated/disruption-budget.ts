// generated from crds/disruption-budget.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { BackupScheduleSelectorMatchExpression } from './backup-schedule.ts';

/**
 * Limits how many instances of a service may be disrupted at a time by evacuation, restore, kubectl drain and rebalancing. An instance is available while it is running, Serving and not moving.
 */
export interface DisruptionBudget {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: DisruptionBudgetSpec;
  status?: DisruptionBudgetStatus | undefined;
}
/**
 * The instances to protect, and the limit.
 */
export interface DisruptionBudgetSpec {
  selector: DisruptionBudgetSelector;
  /**
   * The number of instances that must stay available.
   */
  minAvailable?: number | undefined;
  /**
   * The number of instances that may be unavailable, for any reason.
   */
  maxUnavailable?: number | undefined;
}
/**
 * Selects instances in the same namespace; an empty selector selects all. Instances that are stopped by their spec are never counted.
 */
export interface DisruptionBudgetSelector {
  /**
   * Labels that the instances must have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which must match.
   *
   * @maxItems 20
   */
  matchExpressions?: DisruptionBudgetSelectorMatchExpression[] | undefined;
}
/**
 * What the controllers report.
 */
export interface DisruptionBudgetStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The number of instances that are counted.
   */
  expected?: number | undefined;
  /**
   * The number of those that are available.
   */
  available?: number | undefined;
  /**
   * The number of further disruptions allowed now.
   */
  disruptionsAllowed?: number | undefined;
  /**
   * DisruptionAllowed is True while one more instance may be disrupted.
   */
  conditions?: Condition[] | undefined;
}
export type DisruptionBudgetSelectorMatchExpression = BackupScheduleSelectorMatchExpression;
