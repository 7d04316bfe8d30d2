import { findCondition, type ConditionText } from '../../../api/conditions.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { stalledAfterMs, servingCondition } from '../../../api/report-condition.ts';
import { findConnectivityProblem } from './connectivity.ts';
import { explainUnresponsive, type InstanceFacts } from './instance-status.ts';

const cutOffReason = 'CutOff';

/** Computes `Serving`. Unlike `Ready`, it ignores changes of the spec that are pending, refused or have failed. */
export function buildServingCondition(
  stored: Instance,
  facts: InstanceFacts,
  running: ConditionText,
): ConditionText {
  if (running.status !== 'True' || running.reason !== 'Running') return { ...running, status: 'False' };
  const { observed, prepared } = facts;
  if (
    observed?.stopRequestedAtMs !== undefined ||
    observed?.hasCrashed === true ||
    prepared.reason === 'Preparing'
  )
    return { status: 'False', reason: 'Stopping', message: prepared.message };
  const lost = findLostNetwork(stored, facts);
  if (lost !== undefined && facts.missing?.[0] === undefined)
    return { status: 'False', reason: cutOffReason, message: lost };
  const { reason, message } = explainUnresponsive(facts) ?? {};
  return reason === undefined
    ? { status: 'True', reason: servingCondition, message: '' }
    : { status: 'False', reason, message: message ?? '' };
}

/** Returns `Prepared` for an instance whose guest has not followed a change of its network in time. */
export function findRestartForNetwork(
  stored: Instance,
  facts: InstanceFacts,
  nowMs: number,
): ConditionText | undefined {
  const before = findCondition(stored.status, servingCondition);
  const hasLasted =
    before?.reason === cutOffReason && nowMs - Date.parse(before.lastTransitionTime) >= stalledAfterMs;
  const message =
    hasLasted && needsNoRestart(facts.prepared.reason) ? findLostNetwork(stored, facts) : undefined;
  return message === undefined ? undefined : { status: 'True', reason: 'RestartNeeded', message };
}

/** Returns the delay until `findRestartForNetwork` is due. No event wakes the instance then. */
export function networkRestartRecheckMs(status: Instance['status']): number | undefined {
  const isCutOff = findCondition(status, servingCondition)?.reason === cutOffReason;
  return isCutOff && needsNoRestart(findCondition(status, 'Prepared')?.reason) ? stalledAfterMs : undefined;
}

function needsNoRestart(reason: string | undefined): boolean {
  return reason === 'Prepared' || reason === 'NotAppliedByRestart';
}

/** Returns why an instance that has served during this run is no longer reachable. */
function findLostNetwork({ status }: Instance, facts: InstanceFacts): string | undefined {
  const before = findCondition(status, servingCondition);
  const isSameRun = status?.startedAt === formatTimestamp(facts.observed?.startedAtMs ?? 0);
  if (!isSameRun || facts.observed?.pid !== status.pid) return undefined;
  const lost =
    before?.status === 'True' || before?.reason === cutOffReason ? findConnectivityProblem(facts) : undefined;
  return lost?.reason === 'NoAddress' && facts.isDetached !== true
    ? `${lost.message}; if the guest does not request one, restart the instance`
    : lost?.message;
}
