import type { DisruptionBudget } from '../generated/disruption-budget.ts';
import type { Instance } from '../generated/instance.ts';
import { keepsServing } from '../instance/is-ready.ts';
import { selects } from '../label-selector.ts';
import { shouldRun } from '../instance/should-run.ts';

/** Computes a budget's status from the instances of its namespace. */
export function countBudget(budget: DisruptionBudget, instances: readonly Instance[]) {
  const counted = instances.filter((instance) => isCounted(budget, instance));
  const available = counted.filter(keepsServing).length;
  const { maxUnavailable = 0, minAvailable = counted.length - maxUnavailable } = budget.spec;
  return {
    expected: counted.length,
    available,
    disruptionsAllowed: Math.max(0, available - Math.max(0, minAvailable)),
  };
}

/** Whether interrupting the instance counts against the budget. One that is already down does not. */
export function isChargedTo(budget: DisruptionBudget, instance: Instance): boolean {
  return isCounted(budget, instance) && keepsServing(instance);
}

function isCounted({ spec }: DisruptionBudget, instance: Instance): boolean {
  return shouldRun(instance) && selects(spec.selector, instance.metadata.labels ?? {});
}
