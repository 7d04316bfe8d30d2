import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Operation } from '../api/generated/operation.ts';
import { isAbandoned, isRenameOrMove } from '../api/operation.ts';
import { findDeadlineMs } from '../api/operation-deadline.ts';
import { describeSnapshotSource } from '../api/storage/snapshot-source.ts';
import { trackCreatedObject, isCreatedBy, planCopy } from './plan-copy.ts';
import { planRestoreOrRebuild } from './plan-restore-or-rebuild.ts';
import { hasPoolMoveBegun, planPoolMove, planPoolMoveCleanup } from './plan-pool-move.ts';
import {
  hasRenameBegun,
  planRename,
  planRenameCleanup,
  readRenameStage,
  type RenameFacts,
} from './plan-rename.ts';
import { planForceStop, planRestart } from './plan-power.ts';
import { listCreatedVolumes } from './plan-volume-copies.ts';
import {
  fail,
  findDispatchedRequest,
  isInstance,
  readImage,
  succeed,
  type OperationFacts,
  type Step,
  type Target,
} from './step.ts';

type AnyFacts = OperationFacts<Target | undefined>;

/** How long the result of a step that has begun is awaited beyond the timeout, because the step takes effect anyway. */
const overtimeMs = 3_600_000;
/** The timeout of the cleanup. One that is rejected, or waits for an offline member, must not keep the operation running. */
export const cleanupTimeoutMs = 60_000;

/** Returns the next step, or undefined when the operation has ended and nothing is left to clean up. */
export function planOperation(facts: AnyFacts): Step | undefined {
  const { operation, target, nowMs } = facts;
  const { spec, status } = operation;
  if (status?.outcome !== undefined) return planCleanup(facts);
  // Once the member has done its part, clear `status.operation`, so that the next operation need not wait for readiness.
  const isOver = status?.applied === true && findDispatchedRequest(facts) !== undefined;
  if (target !== undefined && (isOver || facts.isOrphaned === true))
    return { kind: 'handOver', object: target, request: undefined };
  const step =
    spec.action === 'Rename'
      ? planRename(ofInstance(facts))
      : (trackCreatedObject(facts) ?? planAction(facts));
  if (step.kind === 'applied' || step.kind === 'end') return step;
  if ((spec.cancel === true || operation.metadata.deletionTimestamp !== undefined) && !hasBegun(facts)) {
    return hasTakenEffect(facts)
      ? succeed('it took effect before it was cancelled')
      : { kind: 'end', phase: 'Cancelled', reason: 'Cancelled', message: 'it was cancelled' };
  }
  if (nowMs < findDeadlineMs(operation) + (hasBegun(facts) ? overtimeMs : 0)) return step;
  return fail('TimedOut', `timed out${step.kind === 'wait' ? `: ${step.message}` : ''}`);
}

function ofInstance(facts: AnyFacts): RenameFacts {
  return facts as RenameFacts; // admission allows no volume for Rename and Move
}

function hasTakenEffect(facts: AnyFacts): boolean {
  const { spec, status } = facts.operation;
  if (spec.action === 'Rename') return readRenameStage(ofInstance(facts)) === 'Done';
  return status?.applied === true && spec.to === undefined && spec.action !== 'Move';
}

function planAction({ target, ...rest }: AnyFacts): Step {
  const { spec, status } = rest.operation;
  if (target === undefined && status?.applied === true) {
    // A stop deletes an ephemeral instance.
    if (spec.action === 'ForceStop') return succeed();
    // Report success: after a rename the replaced disk still exists, and a failure would suggest that it is unchanged.
    if (spec.action === 'Restore' || spec.action === 'Rebuild')
      return succeed(
        `the disk was replaced, and ${describeSnapshotSource(spec.of)} was then renamed or deleted`,
      );
  }
  if (target === undefined) return fail('Deleted', `${describeSnapshotSource(spec.of)} was deleted`);
  const facts = { ...rest, target };
  const withInstance = facts as OperationFacts<Instance>; // admission allows no volume for these actions
  switch (facts.operation.spec.action) {
    case 'Restart':
      return planRestart(withInstance);
    case 'ForceStop':
      return planForceStop(withInstance);
    case 'Restore':
    case 'Rebuild':
      return planRestoreOrRebuild(facts);
    case 'Copy':
    case 'Publish':
      return planCopy(facts);
    case 'Move':
      return planPoolMove(withInstance);
    case 'Rename':
      throw new Error('Rename outlasts its target, and is planned by planRename');
    case 'RestoreBackup':
    case 'RestoreTrash':
      throw new Error('RestoreBackup has no target, and is planned by planBackupRestore');
  }
}

/** Whether the member has begun a step that it cannot undo. A step that keeps failing may be abandoned. */
function hasBegun(facts: AnyFacts): boolean {
  const { action, phase } = findDispatchedRequest(facts) ?? {};
  const reasonOf = (type: string): string | undefined => findCondition(facts.target?.status, type)?.reason;
  const { spec, status } = facts.operation;
  if (spec.action === 'Rename') return hasRenameBegun(ofInstance(facts));
  if (spec.action === 'Move') return hasPoolMoveBegun(ofInstance(facts));
  if (spec.to?.replace === true) return status?.applied === true && !isCreatedBy(facts);
  if (action === 'Restart') return reasonOf('Running') === 'Stopping';
  return phase === 'Done' || (phase === 'Started' && reasonOf('Ready') !== 'Failed');
}

export function isCleanupLate({ status }: Operation, nowMs: number): boolean {
  return nowMs - Date.parse(status?.finishedAt ?? '') > cleanupTimeoutMs;
}

function planCleanup(facts: AnyFacts): Step | undefined {
  const {
    operation: { spec, status },
    target,
    snapshot,
    nowMs,
  } = facts;
  const isLate = isCleanupLate(facts.operation, nowMs);
  if (isRenameOrMove(spec)) {
    if (isAbandoned(facts.operation)) return undefined;
    const step = (spec.action === 'Rename' ? planRenameCleanup : planPoolMoveCleanup)(ofInstance(facts));
    // A write is made even after a long election, because a request that is left in a spec would still be carried out.
    return isLate && step?.kind === 'wait' ? undefined : step;
  }
  const request = findDispatchedRequest(facts);
  if (target !== undefined && request !== undefined) {
    if (status?.outcome?.phase === 'Cancelled' && hasBegun(facts)) return { kind: 'resume' };
    const image = readImage(target);
    const { formerImage = image, phase } = request;
    // Revert `spec.image` only if this operation set it, and not another client.
    const isOwn = image === request.image;
    if (isOwn && formerImage !== image && phase !== 'Done' && !isLate)
      return { kind: 'patch', object: target, patch: { spec: { image: formerImage } } };
    return { kind: 'handOver', object: target, request: undefined };
  }
  if (isLate) return undefined;
  if (
    spec.snapshot === undefined &&
    snapshot !== undefined &&
    snapshot.metadata.deletionTimestamp === undefined
  )
    return { kind: 'delete', object: snapshot };
  return status?.outcome?.phase === 'Succeeded' ? undefined : planRemoval(facts);
}

/** Waits until the incomplete result is gone, so that a retry can use its name. */
function planRemoval(facts: AnyFacts): Step | undefined {
  const object = isCreatedBy(facts) ? facts.result : listCreatedVolumes(facts)[0];
  if (object === undefined) return undefined;
  if (object.metadata.deletionTimestamp !== undefined)
    return { kind: 'wait', message: `deleting ${object.metadata.name}` };
  // A copy inherits the protection of its original or of a profile.
  if (isInstance(object) && object.spec.security?.protectedFromDeletion !== false)
    return { kind: 'patch', object, patch: { spec: { security: { protectedFromDeletion: false } } } };
  return { kind: 'delete', object };
}
