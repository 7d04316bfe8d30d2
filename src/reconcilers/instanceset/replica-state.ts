import { findCondition, isTrue } from '../../api/conditions.ts';
import { wantsFrozen, wantsRunning } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isInputProblem } from '../../api/instance/inputs.ts';
import { classifyProgress, findUnresolved } from '../../api/instance/instance-progress.ts';
import { isReady } from '../../api/instance/is-ready.ts';
import { hasExited, shouldRun } from '../../api/instance/should-run.ts';
import { isHeld } from '../../api/placement/evacuation.ts';
import { readyCondition } from '../../api/report-condition.ts';

/** Whether the replica is neither stopped, exited nor frozen. */
export function isMeantToServe(replica: Instance): boolean {
  return shouldRun(replica) && !wantsFrozen(replica.spec);
}

/** Whether the replica is stopped or frozen on request, rather than by an exit. */
export function isStopped(replica: Instance): boolean {
  return !isMeantToServe(replica) && !hasExited(replica);
}

export function isServing(replica: Instance): boolean {
  return isReady(replica) && isMeantToServe(replica);
}

/** Whether the replica is serving, or is stopped as the template says. */
export function isAvailable({ spec: { template } }: InstanceSet, replica: Instance): boolean {
  const isWantedUp = wantsRunning(template.spec) && !wantsFrozen(template.spec);
  return isWantedUp ? isServing(replica) : isReady(replica);
}

/** Whether its member has seen its current spec, and reports that only a restart can apply it. */
export function needsRestart(replica: Instance): boolean {
  const prepared = findCondition(replica.status, 'Prepared');
  const isCurrent = prepared?.observedGeneration === replica.metadata.generation;
  return isCurrent && prepared?.reason === 'RestartNeeded' && isMeantToServe(replica);
}

/** Returns why the replica is not ready on its current spec. `Ready` alone stays true while it runs with its former spec. */
export function findObstacle(replica: Instance): string | undefined {
  const { status } = replica;
  const progress = classifyProgress(replica);
  const prepared = findCondition(status, 'Prepared');
  if (progress.kind === 'waiting') return findUnresolved(replica) ?? progress.message;
  if (prepared !== undefined && (prepared.status === 'False' || isInputProblem(prepared.reason)))
    return prepared.message;
  if (hasExited(replica)) return 'it has exited';
  if (needsRestart(replica) || status?.operation !== undefined) return 'it is restarting';
  return isReady(replica) ? findUnresolved(replica) : 'it is being moved or evacuated';
}

/** Whether the replica is down for a reason that no template causes, so that no deadline applies. */
export function isInterrupted({ status }: Instance): boolean {
  const isOffline = findCondition(status, readyCondition)?.reason === 'MemberOffline';
  // The shutdown before a restart runs with the replica's former spec, and has its own timeout.
  const isShuttingDown = status?.operation?.action === 'Restart' && status.state === 'Stopping';
  return (
    isOffline ||
    isShuttingDown ||
    isHeld({ status }) ||
    (status?.move !== undefined && !isTrue(status, 'Stalled'))
  );
}

/** An undefined value removes the annotation. */
export function withAnnotations(
  replica: Instance,
  changes: Readonly<Record<string, string | undefined>>,
): Instance {
  const entries = Object.entries({ ...replica.metadata.annotations, ...changes }).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value] as const],
  );
  return { ...replica, metadata: { ...replica.metadata, annotations: Object.fromEntries(entries) } };
}
