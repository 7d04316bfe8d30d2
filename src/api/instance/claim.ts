// A claim is a lock that allows an instance one disruption, such as a move, at a time. A disruption begins with a conditional
// write to a version of the Instance for which `findDisruptionClaim` finds none. The API server publishes the result in `status.claim`.
import { findCondition, isTrue } from '../conditions.ts';
import type { Instance, InstanceStatusClaim } from '../generated/instance.ts';
import { isAwaitsDefinitionMessage } from '../legacy-messages.ts';
import { mustStayStopped } from '../placement/evacuation.ts';
import { isHandedOver, type Move } from '../placement/move.ts';
import { findPendingTransferRestore } from '../storage/disk-requests.ts';
import { adoptionHold } from './adoption.ts';
import { incomingRsyncHold } from './incoming.ts';

export type DisruptionClaim = InstanceStatusClaim;

type Claimable = Pick<Instance, 'metadata' | 'spec' | 'status'>;

/** The reason of a request that waits for a claim, or is refused because of one. */
export const claimedReason = 'Claimed';

/**
 * The sources of claims, in order of precedence. If a later one is also present, it either acts for the holder or is
 * next in line.
 */
const sources: readonly ((instance: Claimable) => DisruptionClaim | undefined)[] = [
  ({ metadata }) =>
    metadata.deletionTimestamp === undefined ? undefined : { action: 'Delete', holder: 'its deletion' },
  findBackupRestoreClaim,
  findHealing,
  (instance) => findMove(instance, (move) => !isMoveWaitingForClaim(move)),
  findRename,
  findTransfer,
  ({ status }) =>
    status?.operation && { action: status.operation.action, holder: `operation ${status.operation.name}` },
  findDiskWork,
  (instance) => findMove(instance, isMoveWaitingForClaim),
];

/**
 * Returns the disruption that is under way. It is read from the fields that drive each disruption, so that it ends with its
 * holder, and is also right for objects that an earlier release writes.
 */
export function findDisruptionClaim(instance: Claimable): DisruptionClaim | undefined {
  for (const source of sources) {
    const claim = source(instance);
    if (claim !== undefined) return claim;
  }
  return undefined;
}

/** Returns the claim of a BackupRestore. This is the only claim that its holder writes to `status.claim` itself. */
export function findBackupRestoreClaim({ status }: Pick<Instance, 'status'>): DisruptionClaim | undefined {
  return status?.claim?.uid === undefined ? undefined : status.claim;
}

export function isMoveClaim(claim: DisruptionClaim | undefined): boolean {
  return claim?.action === 'Move' || claim?.action === 'Evacuate';
}

/**
 * Whether the claim's holder removes the instance, so that waiting for the claim is pointless. In a rename, that
 * applies only to the former name.
 */
export function claimRemovesInstance({ action, keepsStopped }: DisruptionClaim): boolean {
  return action === 'Delete' || action === 'Transfer' || (action === 'Rename' && keepsStopped === true);
}

export function describeClaim(claim: DisruptionClaim): string {
  return claimRemovesInstance(claim) ? `it is claimed by ${claim.holder}` : `waiting for ${claim.holder}`;
}

/** Returns the claim that keeps the member from replacing the disk for a request in the spec. */
export function findConflictingDiskClaim(instance: Claimable): DisruptionClaim | undefined {
  // A move blocks this only until its handover. Replacing the disk afterwards may be what lets the instance start.
  return (
    findBackupRestoreClaim(instance) ??
    findMove(instance, (move) => !isMoveWaitingForClaim(move) && !isHandedOver(move))
  );
}

/**
 * Returns the instance's move, unless that may never end: the instance is being deleted, it cannot start on its target, or
 * the target that its spec names is offline.
 */
export function findActiveMove({ metadata, status }: Claimable): Move | undefined {
  if (metadata.deletionTimestamp !== undefined) return undefined;
  const { move, state = '' } = status ?? {};
  const isStuck = isHandedOver(move)
    ? ['Error', 'Pending', 'Unknown'].includes(state) ||
      isTrue(status, 'Stalled') ||
      mustStayStopped({ status })
    : move?.reason === 'Requested' && move.phase === 'Pending';
  return isStuck ? undefined : move;
}

/** Whether a controller's move is waiting for the claim. The write that ends the current claim gives it to the move. */
export function isMoveWaitingForClaim({ phase = 'Pending' }: Move): boolean {
  return phase === 'Pending';
}

function findMove(instance: Claimable, isMeant: (move: Move) => boolean): DisruptionClaim | undefined {
  const move = findActiveMove(instance);
  if (move === undefined || !isMeant(move)) return undefined;
  const { from = instance.status?.member ?? '', reason, to } = move;
  return reason === 'Evacuation'
    ? { action: 'Evacuate', holder: `the evacuation of member ${from}` }
    : { action: 'Move', holder: `its move to member ${to}` };
}

function findHealing({ status }: Claimable): DisruptionClaim | undefined {
  return findCondition(status, 'Prepared')?.reason === 'Healing'
    ? { action: 'Heal', holder: `its healing from member ${status?.healed?.from ?? ''}` }
    : undefined;
}

function findRename({
  status: { imageDigest, renamedFrom, renamedTo } = {},
}: Claimable): DisruptionClaim | undefined {
  if (renamedTo !== undefined)
    return { action: 'Rename', holder: `its rename to ${renamedTo.name}`, keepsStopped: true };
  return renamedFrom !== undefined && imageDigest === undefined
    ? { action: 'Rename', holder: `its rename from ${renamedFrom}` }
    : undefined;
}

function findTransfer({ spec: { hold }, status }: Claimable): DisruptionClaim | undefined {
  if (hold === undefined) return undefined;
  if (hold === incomingRsyncHold)
    return { action: 'Transfer', holder: 'a copy from another server (spec.hold)', keepsStopped: true };
  // For a Transfer in this cluster, the API server has already recorded its name in `status.claim`.
  const known = status?.claim?.action === 'Transfer' ? status.claim.holder : undefined;
  const holder = hold === adoptionHold ? '"muster adopt"' : (known ?? 'a Transfer (spec.hold)');
  return { action: 'Transfer', holder, keepsStopped: true };
}

/**
 * Returns the claim for disk work that the member begins without an Operation. A request that the member reports as
 * blocked has no claim.
 */
function findDiskWork(instance: Claimable): DisruptionClaim | undefined {
  const { metadata, status } = instance;
  if (status?.imageDigest === undefined) return undefined;
  const { message = '', observedGeneration, reason } = findCondition(status, 'Prepared') ?? {};
  const isWorking =
    reason === 'Preparing' && status.awaitsDefinition !== true && !isAwaitsDefinitionMessage({ message });
  if (findPendingTransferRestore(instance) === undefined)
    return isWorking && status.member !== undefined
      ? { action: 'ReplaceDisk', holder: `member ${status.member}, which is replacing its root disk` }
      : undefined;
  if (!isWorking && reason !== claimedReason && observedGeneration === metadata.generation) return undefined;
  return { action: 'Restore', holder: 'the restore in its spec.restore' };
}
