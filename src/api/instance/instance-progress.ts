import { findCondition, isTrue } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { heldReason } from '../link/replica.ts';
import type { Condition } from '../meta.ts';
import { evacuatedReason } from '../placement/evacuation.ts';
import { readyCondition } from '../report-condition.ts';
import { hasEnded, isAutostartIgnored, isExitIgnored } from './should-run.ts';

export interface Waiting {
  readonly kind: 'waiting';
  /** The instance cannot progress without user action. */
  readonly isStalled: boolean;
  /** The instance continues when its member returns, which may take days. */
  readonly isMemberOffline: boolean;
  readonly message: string;
}

export type Progress =
  | Waiting
  /** `lacks`: what else its spec says and cannot be, although it does what was asked for. */
  | { readonly kind: 'done'; readonly lacks?: string };

/** Whether an instance is as its spec wants it. What is said of an earlier spec does not count. */
export function classifyProgress({ metadata, status }: Instance | StorageVolume): Progress {
  if (metadata.deletionTimestamp !== undefined) return wait(findDeletionTrouble({ metadata, status }));
  if ((status?.observedGeneration ?? -1) < (metadata.generation ?? 0)) {
    const member = status?.member;
    return wait({
      message: member === undefined ? 'waiting for a controller' : `waiting for member ${member}`,
    });
  }
  const isStalled = isTrue(status, 'Stalled');
  // What works as it did before a change is ready, and still not as it is wanted.
  const underway = ['Stalled', 'Reconciling'].find((type) => isTrue(status, type));
  const said = findCondition(status, underway ?? readyCondition);
  if (said?.status === 'True' && underway === undefined) return { kind: 'done' };
  return wait(said, isStalled);
}

/** Whether it runs, or has stopped, as somebody has just asked for: what else is wrong with it was so before. */
export function evaluateRunning(instance: Instance, running: boolean): Progress {
  // Such a start or stop may leave the spec as it is, and so the generation.
  if ((isAutostartIgnored(instance) || isExitIgnored(instance)) && instance.status?.state !== 'Unknown')
    return wait({ message: `waiting for member ${instance.status?.member ?? ''}` });
  if (hasEnded(instance)) return wait({ message: 'it is ephemeral, and is being deleted' });
  const said = findCurrent(instance, 'Running');
  if (running && (said?.reason === evacuatedReason || said?.reason === heldReason)) return wait(said, true);
  const progress = classifyProgress(instance);
  if (progress.kind === 'done' || !(running ? isUp(instance) : hasStopped(instance))) return progress;
  const refusal = findCondition(instance.status, 'Resolved');
  return { kind: 'done', lacks: refusal?.status === 'False' ? refusal.message : progress.message };
}

/** Whether a change has taken effect, or is known to have to wait: for a restart, or for somebody who fixes it. */
export function evaluateChange(instance: Instance): Progress {
  const refusal = findCurrent(instance, 'Resolved');
  if (refusal?.status === 'False') return { kind: 'done', lacks: refusal.message };
  const progress = classifyProgress(instance);
  if (progress.kind === 'waiting') {
    return progress.isStalled ? { kind: 'done', lacks: progress.message } : progress;
  }
  const lacks = findDeferred(instance);
  return lacks === undefined ? progress : { kind: 'done', lacks };
}

/** What was changed and takes a restart, or a move. */
export function findDeferred({ status }: Instance): string | undefined {
  const { reason = '', message } = findCondition(status, 'Prepared') ?? {};
  return ['MoveNeeded', 'RestartNeeded'].includes(reason) ? message : undefined;
}

/** Why its present spec was refused. Its member then keeps what it had before, but may not start it again. */
export function findUnresolved(instance: Instance): string | undefined {
  const said = findCurrent(instance, 'Resolved');
  return said?.status === 'False' ? said.message : undefined;
}

export function evaluateFrozen(instance: Instance): Progress {
  const said = findCurrent(instance, 'Running');
  return said?.status === 'True' && said.reason === 'Frozen' ? { kind: 'done' } : classifyProgress(instance);
}

/** Whether its member has begun to stop it, which it carries to the end also where the instance is wanted again. */
export function evaluateStopBegun(instance: Instance): Progress {
  const said = findCurrent(instance, 'Running');
  const isBegun = said?.status === 'False' || (said?.status === 'True' && said.reason === 'Stopping');
  return isBegun || hasStopped(instance) ? { kind: 'done' } : classifyProgress(instance);
}

/** Why no member can take the instance. Unlike a pool or network that was just created, this does not resolve by itself. */
export function findUnplaced({ status }: Instance): string | undefined {
  const { reason = '', message } = findCondition(status, 'Placed') ?? {};
  const reasons = ['MembersNotReported', 'MemberUnavailable', 'NameTaken', 'NoSuitableMember'];
  return status?.member === undefined && reasons.includes(reason) ? message : undefined;
}

function isUp(instance: Instance): boolean {
  const said = findCurrent(instance, 'Running');
  // Its addresses come within moments.
  const isComing = findCondition(instance.status, readyCondition)?.reason === 'NoAddress';
  return said?.status === 'True' && said.reason === 'Running' && !isComing;
}

function hasStopped(instance: Instance): boolean {
  const { metadata, status } = instance;
  // Nobody gives it to a member any more without having seen that it is to be stopped.
  if (status?.member === undefined) return status?.observedGeneration === metadata.generation;
  const said = findCurrent(instance, 'Running');
  return said?.status === 'False' && ['Stopped', heldReason].includes(said.reason);
}

/** `Ready` has failures of the removal, and `Deleted` how far it is. */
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
): Waiting {
  const isMemberOffline = reason === 'MemberOffline';
  return {
    kind: 'waiting',
    isStalled,
    isMemberOffline,
    message: message || reason || 'it has no status',
  };
}
