// How many replicas a rollout may interrupt now, and what it waits for otherwise.
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { describeClaim, findDisruptionClaim } from '../../api/instance/claim.ts';
import { hashTemplate } from '../../api/instance/instance-set.ts';
import { hasExited } from '../../api/instance/should-run.ts';
import { readyCondition, servingCondition } from '../../api/report-condition.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked, type Outcome } from '../step.ts';
import { isAvailable, shouldServe } from './replica-state.ts';
import { isScaledDown } from './scale-down.ts';
import { timedRecheckMs, waitingOutcome, type RolloutInput } from './rollout-step.ts';

type Moment = Pick<RolloutInput, 'nowMs' | 'set' | 'settings'>;

/** Whether the replica has been available for at least `minReadySeconds`. */
export function hasMetMinReadySeconds({ set, settings, nowMs }: Moment, replica: Instance): boolean {
  return (
    isAvailable(set, replica) && hasDurationElapsed(readReadyChange(replica), settings.minReadyMs, nowMs)
  );
}

/**
 * Whether the duration has passed since the timestamp. Waits one second longer, because timestamps are
 * rounded down to the second.
 */
export function hasDurationElapsed(since: string | undefined, durationMs: number, nowMs: number): boolean {
  return durationMs === 0 || nowMs - Date.parse(since ?? '') >= durationMs + 1_000;
}

/**
 * Returns the candidates to interrupt now, given the number of other replicas that are unavailable. A replica that is already
 * down goes first, because the change may fix it. One that another disruption has claimed waits, and counts as unavailable.
 */
export function chooseReplicasToDisrupt(
  { set, settings, plan, surgeCount }: RolloutInput,
  candidates: readonly Instance[],
  busyCount: number,
): readonly Instance[] {
  const claimed = listClaimedReplicas(candidates);
  const returning = plan.scale.filter(({ after }) => !isScaledDown(after));
  const slots =
    settings.maxUnavailable + surgeCount - plan.create.length - returning.length - busyCount - claimed.length;
  return candidates
    .filter((one) => !claimed.includes(one))
    .toSorted((a, b) => Number(isAvailable(set, a)) - Number(isAvailable(set, b)))
    .slice(0, Math.max(slots, 0));
}

export function listClaimedReplicas(replicas: Iterable<Instance>): readonly Instance[] {
  return [...replicas].filter((one) => findDisruptionClaim(one) !== undefined);
}

/** Returns the outcome for waiting on the busy replicas, or undefined if there are none. */
export function waitForBusyReplicas(moment: Moment, busy: readonly Instance[]): Outcome | undefined {
  // A stopped replica needs a user's action, so it is reported only once the others are done.
  const replica = busy.find(shouldServe) ?? busy[0];
  if (replica === undefined) return undefined;
  const { metadata, status } = replica;
  const { name } = metadata;
  if (isDeleting(metadata)) return waitingOutcome('Waiting', `${name} is being deleted`);
  const claim = findDisruptionClaim(replica);
  if (claim !== undefined && !isTrue(status, 'Stalled'))
    return waitingOutcome('Waiting', `${name}: ${describeClaim(claim)}`);
  if (isAvailable(moment.set, replica))
    return waitingOutcome('Waiting', `${name} has not been ready for minReadySeconds yet`, timedRecheckMs);
  if (!shouldServe(replica) && (isTrue(status, readyCondition) || hasExited(replica))) {
    const state = hasExited(replica) ? 'has exited' : 'is stopped or frozen';
    return blocked(
      'ReplicaStopped',
      `${name} ${state}, and counts as unavailable; run "muster start ${name}"`,
      true,
    );
  }
  return waitForReady(moment, replica);
}

function waitForReady({ set, settings, nowMs }: Moment, replica: Instance): Outcome {
  const { metadata, status } = replica;
  const ready = findCondition(status, readyCondition);
  const message = `${metadata.name} is not ready${ready?.message ? `: ${ready.message}` : ''}`;
  if (isTrue(status, 'Stalled')) return blocked('InstanceStalled', message, true);
  const isRolling = set.status?.stableHash !== hashTemplate(set);
  const isLate =
    isRolling &&
    ready?.status !== 'True' &&
    hasDurationElapsed(readReadyChange(replica), settings.deadlineMs, nowMs);
  return isLate ? blocked('ProgressDeadlineExceeded', message, true) : waitingOutcome('Waiting', message);
}

export function listNames(replicas: readonly Instance[]): string {
  const names = replicas.slice(0, 3).map(({ metadata }) => metadata.name);
  return `${names.join(', ')}${replicas.length > 3 ? ` and ${replicas.length - 3} more` : ''}`;
}

function readReadyChange({ metadata, status }: Instance): string | undefined {
  const serving = findCondition(status, servingCondition);
  const said = serving?.status === 'True' ? serving : findCondition(status, readyCondition);
  return said?.lastTransitionTime ?? metadata.creationTimestamp;
}
