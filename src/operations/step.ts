import { restoredByAnnotation } from '../api/cluster/backup.ts';
import type { Image } from '../api/generated/image.ts';
import type { Instance, InstanceStatusOperation } from '../api/generated/instance.ts';
import type {
  Operation,
  OperationStatusFormerRoot,
  OperationStatusOutcome,
} from '../api/generated/operation.ts';
import type { Profile } from '../api/generated/profile.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import {
  claimedReason,
  describeClaim,
  findDisruptionClaim,
  claimRemovesInstance,
} from '../api/instance/claim.ts';
import { classifyProgress, type Progress, type WaitingProgress } from '../api/instance/instance-progress.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ProgressAmount } from '../api/byte-progress.ts';

/** An annotation on the object that an Operation has created, with the UID of that Operation. */
export const createdByAnnotation = 'muster.dev/created-by-operation';

export type Target = Instance | StorageVolume;

/** The objects that decide an operation's next step, as just read. */
export interface OperationFacts<T extends Target | undefined = Target> {
  readonly operation: Operation;
  readonly target: T;
  /** The target while it is being deleted. `target` is undefined then. */
  readonly deletedTarget?: Target | undefined;
  /** The snapshot that the operation names, or its temporary one. */
  readonly snapshot: Snapshot | undefined;
  /** The object that has the name in `spec.to`. The operation may not have created it. */
  readonly result: Image | Target | undefined;
  /** The namespace's volumes and profiles, for a Copy with `spec.withVolumes`. A Move has the profiles. */
  readonly volumes?: readonly StorageVolume[];
  readonly profiles?: readonly Profile[];
  /** The target's `status.operation` belongs to an Operation whose finalizer was removed by force. */
  readonly isOrphaned?: boolean;
  readonly nowMs: number;
}

export type Write =
  | { readonly kind: 'create'; readonly object: KubernetesObject; readonly dryRunFirst?: KubernetesObject }
  | {
      readonly kind: 'patch';
      readonly object: KubernetesObject;
      readonly patch: object;
      /** Whose permissions it uses. The default is the requester's, and during the cleanup the controller's own. */
      readonly by?: 'own' | 'requester';
    }
  | { readonly kind: 'delete'; readonly object: KubernetesObject }
  /** Deletes the new instance of a rename, unless it has changed. It may be getting the disk by then. */
  | { readonly kind: 'withdraw'; readonly object: Instance }
  /** Hands the request to the member by setting the target's `status.operation`, or clears that field. */
  | {
      readonly kind: 'handOver';
      readonly object: Target;
      readonly request: InstanceStatusOperation | undefined;
    };

export type Step =
  | Write
  | {
      readonly kind: 'wait';
      readonly message: string;
      readonly reason?: 'Blocked' | 'MemberOffline';
      readonly bytes?: ProgressAmount | undefined;
    }
  /** Records `status.applied`, so that the action is never repeated. */
  | { readonly kind: 'applied' }
  | { readonly kind: 'remember'; readonly formerRoot: OperationStatusFormerRoot }
  /** Discards the outcome and continues, because the work began before the cancellation or the rollback reached it. */
  | { readonly kind: 'resume' }
  | End;

type End = { readonly kind: 'end' } & OperationStatusOutcome;

export function isInstance(object: KubernetesObject): object is Instance {
  return object.kind === 'Instance';
}

export function hasDisk(target: Target): boolean {
  return (isInstance(target) ? target.status?.imageDigest : target.status?.path) !== undefined;
}

export function readImage(target: Target): string | undefined {
  return isInstance(target) ? target.spec.image : undefined;
}

export function succeed(message = ''): Step {
  return { kind: 'end', phase: 'Succeeded', reason: 'Succeeded', message };
}

export function fail(reason: string, message: string): End {
  return { kind: 'end', phase: 'Failed', reason, message };
}

/** Follows an object until it is ready. `prefix` tells the user what has already happened if it stalls. */
export function planWaitUntilReady(progress: Progress, prefix = ''): Step {
  // The Operation's message is never updated afterwards, so it must not describe a transient state.
  if (progress.kind === 'done') return succeed(progress.isTransient === true ? '' : progress.lacks);
  const { isMemberOffline, isStalled, message } = progress;
  if (isMemberOffline) return { kind: 'wait', reason: 'MemberOffline', message };
  return isStalled ? fail('Stalled', prefix + message) : { kind: 'wait', message };
}

/** Waits also for a stalled object, because the cluster continues the work once the cause is fixed. */
export function planWaitForFix({ isMemberOffline, isStalled, message }: WaitingProgress): Step {
  if (isMemberOffline) return { kind: 'wait', reason: 'MemberOffline', message };
  return isStalled ? { kind: 'wait', reason: 'Blocked', message } : { kind: 'wait', message };
}

/** The request that this operation has handed to the member, if any. */
export function findDispatchedRequest({
  operation,
  target,
}: OperationFacts<Target | undefined>): InstanceStatusOperation | undefined {
  const request = target?.status?.operation;
  return request?.uid === operation.metadata.uid ? request : undefined;
}

/** Returns undefined once the operation may take the instance's claim, or already has it. */
export function planClaimWait(facts: OperationFacts): Step | undefined {
  const { operation, target } = facts;
  const claim =
    isInstance(target) && findDispatchedRequest(facts) === undefined
      ? findDisruptionClaim(target)
      : undefined;
  if (claim === undefined || operation.status?.applied === true) return undefined;
  if (claim.uid !== undefined && claim.uid === operation.metadata.annotations?.[restoredByAnnotation])
    return undefined;
  if (claimRemovesInstance(claim)) return fail(claimedReason, describeClaim(claim));
  const progress = classifyProgress(target);
  return progress.kind === 'waiting' && progress.isMemberOffline
    ? planWaitUntilReady(progress)
    : { kind: 'wait', message: describeClaim(claim) };
}

/** A member carries out one request per instance or volume at a time. */
export function dispatchRequestToMember(
  { operation: { metadata }, target }: OperationFacts,
  request: Omit<InstanceStatusOperation, 'name' | 'uid'>,
): Step {
  const other = target.status?.operation;
  if (other !== undefined) return { kind: 'wait', message: `waiting for operation ${other.name}` };
  return {
    kind: 'handOver',
    object: target,
    request: { ...request, name: metadata.name, uid: metadata.uid ?? '' },
  };
}

export function waitForMember(target: Target, progress: Progress): Step {
  const step = planWaitUntilReady(progress);
  return step.kind === 'wait'
    ? step
    : { kind: 'wait', message: `waiting for member ${target.status?.member ?? ''}` };
}
