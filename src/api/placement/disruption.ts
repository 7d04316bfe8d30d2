import type { DisruptionBudget } from '../generated/disruption-budget.ts';
import type { Instance } from '../generated/instance.ts';
import { isReady } from '../instance/is-ready.ts';
import { selects } from '../label-selector.ts';
import { shouldRun } from '../instance/should-run.ts';

/** How a budget stands, given the instances of its namespace. */
export function countBudget(budget: DisruptionBudget, instances: readonly Instance[]) {
  const counted = instances.filter((instance) => isCounted(budget, instance));
  const available = counted.filter(isReady).length;
  const { maxUnavailable = 0, minAvailable = counted.length - maxUnavailable } = budget.spec;
  return {
    expected: counted.length,
    available,
    disruptionsAllowed: Math.max(0, available - Math.max(0, minAvailable)),
  };
}

/** Whether to interrupt the instance takes from the budget. One that is down anyway costs nothing. */
export function isChargedTo(budget: DisruptionBudget, instance: Instance): boolean {
  return isCounted(budget, instance) && isReady(instance);
}

function isCounted({ spec }: DisruptionBudget, instance: Instance): boolean {
  return shouldRun(instance) && selects(spec.selector, instance.metadata.labels ?? {});
}
