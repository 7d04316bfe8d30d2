import { isApiError } from '../../api/api-error.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { asAdoptedReplica } from '../../api/instance/instance-set.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import type { Step } from '../step.ts';
import { planStep, type SetStep } from './plan-step.ts';
import { withoutTimes } from './rollout-record.ts';
import { waitingOutcome, type NamespaceObjects, type RolloutWrite } from './rollout-step.ts';

export interface ReplicasDeps extends NamespaceObjects {
  readonly nowMs: () => number;
  /** Whether the set's namespace is a standby. */
  readonly isStandby: () => boolean;
  /** The instances that have the set's label and no owning set. */
  readonly listOrphans: () => readonly Instance[];
  /** Whether the API has the cached version of the set's spec, and is not deleting the set. */
  readonly isCurrent: (signal: AbortSignal) => Promise<boolean>;
  readonly write: (write: RolloutWrite, signal: AbortSignal) => Promise<unknown>;
}

// The limit of writes per pass, so that a large set does not hold a worker for long. The writes requeue the set, so the
// rest follows in later passes.
const writesMax = 50;

export const replicasStep: Step<Draft<InstanceSet>, ReplicasDeps> = {
  condition: readyCondition,
  async run(draft, deps, signal) {
    const { status, batches, outcome } =
      planStandby(draft, deps) ?? planAdoption(draft, deps) ?? planStep(draft, deps, deps.nowMs());
    // Before updating or deleting an instance, confirm that the cached set is current. Otherwise this could erase a replica
    // for a change that has since been reverted, or adopt an instance for a deleted set.
    const isRisky = batches
      .flat()
      .some(({ verb, object }) => verb !== 'create' && object.kind === 'Instance');
    if (isRisky && !(await deps.isCurrent(signal))) return waitingOutcome('Waiting', 'the set has changed');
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
    return refusal === undefined ? outcome : waitingOutcome('Refused', refusal);
  },
};

/** On a standby, the instances come from the primary's set, and replication changes them. This set adopts them after a promotion. */
function planStandby({ status }: InstanceSet, { isStandby, listOwned }: ReplicasDeps): SetStep | undefined {
  if (!isStandby()) return undefined;
  // Time on standby does not count towards a rollout's deadline.
  const rollout = status?.rollout && {
    ...status.rollout,
    replicas: status.rollout.replicas?.map(withoutTimes),
  };
  const message = 'its namespace is a standby, so it changes no instance until a promotion';
  return {
    status: { replicas: listOwned().length, readyReplicas: 0, rollout },
    batches: [],
    outcome: { kind: 'settled', reason: 'Standby', message },
  };
}

function planAdoption(set: InstanceSet, { listOrphans }: ReplicasDeps): SetStep | undefined {
  const writes = listOrphans().flatMap((before): RolloutWrite | [] => {
    const object = asAdoptedReplica(set, before);
    return object === undefined ? [] : { verb: 'update', before, object };
  });
  const outcome = waitingOutcome('Scaling', `adopting ${writes.length} instances`);
  return writes.length === 0 ? undefined : { status: {}, batches: [writes], outcome };
}
