import type { DisruptionBudget } from '../generated/disruption-budget.ts';
import type { Instance } from '../generated/instance.ts';
import { findDisruptionClaim } from '../instance/claim.ts';
import { isServingUndisrupted, isServing } from '../instance/is-ready.ts';
import { selectsForService } from '../instance/out-of-service.ts';
import { shouldRun } from '../instance/should-run.ts';

const briefActions: ReadonlySet<string> = new Set(['Rebuild', 'Restart', 'Restore']);

/** Computes a budget's status from the instances of its namespace. */
export function computeBudgetStatus(budget: DisruptionBudget, instances: readonly Instance[]) {
  const counted = instances.filter((instance) => isCounted(budget, instance));
  return {
    expected: counted.length,
    available: counted.filter(isServingUndisrupted).length,
    disruptionsAllowed: Math.max(0, computeBudgetMargin(budget, instances)),
  };
}

/** How many more instances are available than the budget requires. Negative if it is overdrawn. */
export function computeBudgetMargin(budget: DisruptionBudget, instances: readonly Instance[]): number {
  const counted = instances.filter((instance) => isCounted(budget, instance));
  const { maxUnavailable = 0, minAvailable = counted.length - maxUnavailable } = budget.spec;
  return counted.filter(isServingUndisrupted).length - Math.max(0, minAvailable);
}

/**
 * Returns how much interrupting the instance reduces the budget's margin, or undefined if the budget does not protect
 * it. An instance that is serving under a claim, or with a spec that has just changed, does not count towards the margin.
 * But neither may stop it, so an overdrawn budget still protects it. The same holds for an instance that is being restarted, because it
 * serves again by the time that its move begins.
 */
export function findDisruptionCost(budget: DisruptionBudget, instance: Instance): 0 | 1 | undefined {
  if (!isCounted(budget, instance)) return undefined;
  if (isServingUndisrupted(instance)) return 1;
  const { action = '' } = findDisruptionClaim(instance) ?? {};
  return isServing(instance) || briefActions.has(action) ? 0 : undefined;
}

function isCounted({ spec }: DisruptionBudget, instance: Instance): boolean {
  return shouldRun(instance) && selectsForService(spec.selector, instance.metadata.labels ?? {});
}
