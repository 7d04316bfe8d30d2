import { findCondition } from '../../api/conditions.ts';
import { wantsFrozen, wantsRunning } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { describeClaim, findDisruptionClaim, type DisruptionClaim } from '../../api/instance/claim.ts';
import { isInputProblem } from '../../api/instance/inputs.ts';
import { classifyProgress, findSpecRejection } from '../../api/instance/instance-progress.ts';
import { isReady, isServingUndisrupted } from '../../api/instance/is-ready.ts';
import { hasExited, shouldRun } from '../../api/instance/should-run.ts';
import { mustStayStopped } from '../../api/placement/evacuation.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import { readyCondition } from '../../api/report-condition.ts';

/** Whether the replica is neither stopped, exited nor frozen. */
export function shouldServe(replica: Instance): boolean {
  return shouldRun(replica) && !wantsFrozen(replica.spec);
}

/** Whether the replica is stopped or frozen on request, rather than by an exit. */
export function isStopped(replica: Instance): boolean {
  return !shouldServe(replica) && !hasExited(replica);
}

export function isServing(replica: Instance): boolean {
  return isServingUndisrupted(replica) && shouldServe(replica);
}

/** Whether the replica is serving, or is stopped because its template requests that. */
export function isAvailable({ spec: { template } }: InstanceSet, replica: Instance): boolean {
  const isWantedUp = wantsRunning(template.spec) && !wantsFrozen(template.spec);
  return isWantedUp ? isServing(replica) : isReady(replica);
}

/** Whether its member has seen its current spec, and reports that only a restart can apply it. */
export function needsRestart(replica: Instance): boolean {
  const prepared = findCondition(replica.status, 'Prepared');
  const isCurrent = prepared?.observedGeneration === replica.metadata.generation;
  return isCurrent && prepared?.reason === 'RestartNeeded' && shouldServe(replica);
}

/** Returns why the replica is not ready on its current spec. `Ready` alone stays true while it runs with its former spec. */
export function findNotReadyReason(replica: Instance): string | undefined {
  const { status } = replica;
  const progress = classifyProgress(replica);
  const prepared = findCondition(status, 'Prepared');
  // A replica that keeps serving while its move is refused does not indicate a broken template.
  const isMisplaced =
    findCondition(status, readyCondition)?.reason === cannotMoveReason && isServing(replica);
  if (progress.kind === 'waiting' && !isMisplaced) return findSpecRejection(replica) ?? progress.message;
  if (prepared !== undefined && (prepared.status === 'False' || isInputProblem(prepared.reason)))
    return prepared.message;
  if (hasExited(replica)) return 'it has exited';
  if (needsRestart(replica) || status?.operation !== undefined) return 'it is restarting';
  if (isReady(replica) || isMisplaced) return findSpecRejection(replica);
  const claim = findDisruptionClaim(replica);
  return claim === undefined ? 'it is being evacuated' : describeClaim(claim);
}

/** Whether the replica is down for a reason that is unrelated to its template, so that no progress deadline applies. */
export function isDownForExternalReason(replica: Instance): boolean {
  const { status } = replica;
  const reason = findCondition(status, readyCondition)?.reason;
  const isKeptDown = reason === 'MemberOffline' || reason === 'WaitingForDependency';
  // The shutdown before a restart runs with the replica's former spec, and has its own timeout.
  const isShuttingDown = status?.operation?.action === 'Restart' && status.state === 'Stopping';
  return (
    isKeptDown ||
    isShuttingDown ||
    mustStayStopped(replica) ||
    findOtherDisruptionClaim(replica) !== undefined
  );
}

/** Returns the disruption, such as a move, that has claimed the replica. Ignores restarts, which the rollout itself causes. */
export function findOtherDisruptionClaim(replica: Instance): DisruptionClaim | undefined {
  const claim = findDisruptionClaim(replica);
  return claim?.action === 'Restart' ? undefined : claim;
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
