import type { Instance } from '../api/generated/instance.ts';
import { isStopForced, instanceRunId } from '../api/instance/force-stop.ts';
import {
  classifyProgress,
  evaluateStartStopProgress,
  findSpecRejection,
} from '../api/instance/instance-progress.ts';
import { buildRunPatch } from '../api/instance/run-patch.ts';
import {
  fail,
  findDispatchedRequest,
  planWaitUntilReady,
  dispatchRequestToMember,
  waitForMember,
  type OperationFacts,
  type Step,
  planClaimWait,
} from './step.ts';
import { hasExited, shouldRun } from '../api/instance/should-run.ts';

/**
 * Plans a restart. The member stops the run that the request names, and then starts the instance as usual. The spec
 * stays `running` throughout.
 */
export function planRestart(facts: OperationFacts<Instance>): Step {
  const { operation, target } = facts;
  const { force = false } = operation.spec;
  const wait = planClaimWait(facts);
  if (wait !== undefined) return wait;
  if (hasExited(target))
    return operation.status?.applied === true || findDispatchedRequest(facts) !== undefined
      ? planWaitUntilReady(evaluateStartStopProgress(target, true))
      : fail('NotRunning', 'it has exited; start it instead');
  if (!shouldRun(target)) return fail('NotRunning', 'its spec.running is false');
  if (operation.status?.applied === true) return planWaitUntilReady(evaluateStartStopProgress(target, true));
  const run = instanceRunId(target.status);
  const request = findDispatchedRequest(facts);
  if (request !== undefined) {
    const hasEnded = request.run !== run || target.status?.pid === undefined;
    return hasEnded ? { kind: 'applied' } : waitForMember(target, classifyProgress(target));
  }
  const problem = force ? undefined : findSpecRejection(target);
  if (problem !== undefined)
    return fail('Unresolved', `it was not restarted, because it might not start again: ${problem}`);
  // Clears `frozen` and `statefulStop` first, because with either setting the instance would not boot again.
  if (target.spec.frozen === true || target.spec.statefulStop === true)
    return { kind: 'patch', object: target, patch: { spec: { frozen: null, statefulStop: null } } };
  return dispatchRequestToMember(facts, { action: 'Restart', run, force });
}

export function planForceStop({ operation, target }: OperationFacts<Instance>): Step {
  if (operation.status?.applied === true)
    return shouldRun(target)
      ? fail('Started', 'it was started again')
      : planWaitUntilReady(evaluateStartStopProgress(target, false));
  const isRequested = !shouldRun(target) && (target.status?.pid === undefined || isStopForced(target));
  return isRequested
    ? { kind: 'applied' }
    : { kind: 'patch', object: target, patch: buildRunPatch(target, false, { force: true }) };
}
