import type { DisruptionBudget } from '../../api/generated/disruption-budget.ts';
import { defaultNamespace } from '../../api/names.ts';
import { computeBudgetStatus } from '../../api/placement/disruption.ts';
import type { Draft } from '../draft.ts';
import type { MaintenanceDeps } from '../maintenance/plan.ts';
import type { Step } from '../step.ts';

/** Reports the allowed disruptions, for users and `kubectl drain`. Code that disrupts an instance counts them again itself. */
export const allowedDisruptionsStep: Step<Draft<DisruptionBudget>, Pick<MaintenanceDeps, 'instancesIn'>> = {
  condition: 'DisruptionAllowed',
  isBookkeeping: true,
  run(draft, { instancesIn }) {
    const count = computeBudgetStatus(draft, instancesIn(draft.metadata.namespace ?? defaultNamespace));
    Object.assign(draft.status, count);
    const message = `${count.available} of ${count.expected} are available`;
    return count.disruptionsAllowed > 0
      ? { kind: 'settled', message }
      : { kind: 'settled', status: 'False', reason: 'Spent', message };
  },
};
