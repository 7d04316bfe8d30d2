import { isApiError } from '../../api/api-error.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import type { Step } from '../step.ts';
import { planStep } from './plan-step.ts';
import { waiting, type Surroundings, type Write } from './rollout-step.ts';

export interface ReplicasDeps extends Surroundings {
  readonly nowMs: () => number;
  readonly write: (write: Write, signal: AbortSignal) => Promise<unknown>;
}

// One large set must not hold a worker for long. The writes requeue the set, so the rest follows in later passes.
const writesMax = 50;

export const replicas: Step<Draft<InstanceSet>, ReplicasDeps> = {
  condition: readyCondition,
  async run(draft, deps, signal) {
    const { status, batches, outcome } = planStep(draft, deps, deps.nowMs());
    Object.assign(draft.status, status);
    let refusal: string | undefined;
    for (const batch of batches) {
      try {
        for (const write of batch.slice(0, writesMax)) await deps.write(write, signal);
      } catch (error) {
        if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
        refusal ??= error.message;
      }
    }
    return refusal === undefined ? outcome : waiting('Refused', refusal);
  },
};
