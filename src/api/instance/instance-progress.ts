import { findCondition, isTrue } from '../conditions.ts';
import { createdExpiredReason } from '../declared/expired.ts';
import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { shutdownReason } from '../cluster/shutdown.ts';
import { heldStoppedReason } from '../link/replica.ts';
import type { Condition } from '../meta.ts';
import { evacuatedReason } from '../placement/evacuation.ts';
import { readyCondition } from '../report-condition.ts';
import {
  hasEphemeralInstanceEnded,
  isAutostartOverridden,
  isExitStatusOverridden,
  shouldRun,
} from './should-run.ts';
import { listForeignFinalizers } from '../pending-deletion.ts';

export interface WaitingProgress {
  readonly kind: 'waiting';
  /** The instance cannot progress without user action. */
  readonly isStalled: boolean;
  /** The instance continues when its member returns, which may take days. */
  readonly isMemberOffline: boolean;
  readonly message: string;
}

export type Progress =
  | WaitingProgress
  /**
   * `lacks` describes a part of the spec that is not applied, although the requested action is done. With
   * `isTransient`, that is expected to resolve without user action.
   */
  | { readonly kind: 'done'; readonly lacks?: string; readonly isTransient?: boolean };

/** Classifies whether the object matches its spec. A status for an earlier generation is ignored. */
export function classifyProgress({ metadata, status }: Instance | StorageVolume): Progress {
  if (metadata.deletionTimestamp !== undefined) {
    const foreign = listForeignFinalizers({ metadata });
    const isOnlyForeign = foreign.length > 0 && foreign.length === metadata.finalizers?.length;
    return wait(
      isOnlyForeign
        ? { message: `waiting for the finalizer ${foreign.join(', ')}` }
        : findDeletionTrouble({ metadata, status }),
    );
  }
  if ((status?.observedGeneration ?? -1) < (metadata.generation ?? 0)) {
    const member = status?.member;
    return wait({
      message: member === undefined ? 'waiting for a controller' : `waiting for member ${member}`,
    });
  }
  const isStalled = isTrue(status, 'Stalled');
  // An object can be Ready with its previous settings while a change has not been applied yet.
  const underway = ['Stalled', 'Reconciling'].find((type) => isTrue(status, type));
  const said = findCondition(status, underway ?? readyCondition);
  if (said?.status === 'True' && underway === undefined) return { kind: 'done' };
  return wait(said, isStalled || said?.reason === createdExpiredReason);
}

/**
 * Classifies whether a requested start or stop has happened. Other problems existed before it, and are returned in `lacks`.
 */
export function evaluateStartStopProgress(instance: Instance, running: boolean): Progress {
  // A start or stop that overrules `status.autostart` or `status.exit` may change neither the spec nor the generation.
  if (
    (isAutostartOverridden(instance) || isExitStatusOverridden(instance)) &&
    instance.status?.state !== 'Unknown'
  )
    return wait({ message: `waiting for member ${instance.status?.member ?? ''}` });
  if (hasEphemeralInstanceEnded(instance)) return wait({ message: 'it is ephemeral, and is being deleted' });
  const said = findCurrent(instance, 'Running');
  if (
    running &&
    said !== undefined &&
    [evacuatedReason, heldStoppedReason, shutdownReason].includes(said.reason)
  )
    return wait(said, true);
  const progress = classifyProgress(instance);
  const isReverted = running ? instance.spec.running === false && !shouldRun(instance) : shouldRun(instance);
  if (progress.kind === 'done' && isReverted)
    return wait({ message: `another client has ${running ? 'stopped' : 'started'} it again` }, true);
  if (progress.kind === 'done' || !(running ? isUp(instance) : hasStopped(instance))) return progress;
  const refusal = findCondition(instance.status, 'Resolved');
  if (refusal?.status === 'False') return { kind: 'done', lacks: refusal.message };
  return { kind: 'done', lacks: progress.message, ...(!progress.isStalled && { isTransient: true }) };
}

/** Classifies whether a change has taken effect, or is known to be waiting for a restart or a fix by the user. */
export function evaluateChangeProgress(instance: Instance): Progress {
  const refusal = findCurrent(instance, 'Resolved');
  if (refusal?.status === 'False') return { kind: 'done', lacks: refusal.message };
  const ready = findCurrent(instance, readyCondition);
  if (ready?.reason === 'AddressChanged' || ready?.reason === 'AddressOutside')
    return { kind: 'done', lacks: ready.message };
  const progress = classifyProgress(instance);
  if (progress.kind === 'waiting') {
    return progress.isStalled ? { kind: 'done', lacks: progress.message } : progress;
  }
  const lacks = findDeferredChangeMessage(instance);
  return lacks === undefined ? progress : { kind: 'done', lacks };
}

/** Returns the message about a change that needs a restart, a move or a rebuild. */
export function findDeferredChangeMessage({ status }: Instance): string | undefined {
  const { reason = '', message } = findCondition(status, 'Prepared') ?? {};
  return ['MoveNeeded', 'NotAppliedByRestart', 'RestartNeeded'].includes(reason) ? message : undefined;
}

/**
 * Returns why the current spec was rejected. The member then keeps the previous settings, but may not start the instance
 * again.
 */
export function findSpecRejection(instance: Instance): string | undefined {
  const said = findCurrent(instance, 'Resolved');
  return said?.status === 'False' ? said.message : undefined;
}

export function evaluateFreezeProgress(instance: Instance): Progress {
  const said = findCurrent(instance, 'Running');
  return said?.status === 'True' && said.reason === 'Frozen' ? { kind: 'done' } : classifyProgress(instance);
}

/**
 * Classifies whether the member has begun to stop the instance. It finishes the stop even if a start is requested
 * meanwhile.
 */
export function evaluateStopBegun(instance: Instance): Progress {
  const said = findCurrent(instance, 'Running');
  const isBegun = said?.status === 'False' || (said?.status === 'True' && said.reason === 'Stopping');
  return isBegun || hasStopped(instance) ? { kind: 'done' } : classifyProgress(instance);
}

/** Why no member can take the instance. Unlike a pool or network that was just created, this does not resolve by itself. */
export function findPlacementFailure({ status }: Instance): string | undefined {
  const { reason = '', message } = findCondition(status, 'Placed') ?? {};
  const reasons = ['MembersNotReported', 'MemberUnavailable', 'NameTaken', 'NoSuitableMember'];
  return status?.member === undefined && reasons.includes(reason) ? message : undefined;
}

function isUp(instance: Instance): boolean {
  const said = findCurrent(instance, 'Running');
  // Keep waiting for the addresses, which arrive within moments.
  const isComing = findCondition(instance.status, readyCondition)?.reason === 'NoAddress';
  return said?.status === 'True' && said.reason === 'Running' && !isComing;
}

function hasStopped(instance: Instance): boolean {
  const { metadata, status } = instance;
  // An unplaced instance counts as stopped once the controller has observed this generation: placement will not start it.
  if (status?.member === undefined) return status?.observedGeneration === metadata.generation;
  const said = findCurrent(instance, 'Running');
  return said?.status === 'False' && ['Stopped', heldStoppedReason].includes(said.reason);
}

/** `Ready` reports failures of the removal, and `Deleted` its progress. */
function findDeletionTrouble(
  instance: Pick<Instance | StorageVolume, 'metadata' | 'status'>,
): Condition | undefined {
  const ready = findCurrent(instance, readyCondition);
  return ready === undefined || ready.status === 'True' ? findCurrent(instance, 'Deleted') : ready;
}

function findCurrent(
  { metadata, status }: Pick<Instance | StorageVolume, 'metadata' | 'status'>,
  type: string,
): Condition | undefined {
  const said = findCondition(status, type);
  return said?.observedGeneration === metadata.generation ? said : undefined;
}

function wait(
  { message, reason = '' }: Partial<Pick<Condition, 'message' | 'reason'>> = {},
  isStalled = false,
): WaitingProgress {
  const isMemberOffline = reason === 'MemberOffline';
  return {
    kind: 'waiting',
    isStalled,
    isMemberOffline,
    message: message || reason || 'it has no status',
  };
}
