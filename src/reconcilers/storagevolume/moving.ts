import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import { describePlaced } from '../../api/placement/describe-placed.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { findUnschedulableReason } from '../member/availability.ts';
import type { Outcome } from '../step.ts';
import { reassignVolumeToMember, type FollowMovedInstanceDeps } from './following.ts';

export interface MovingDeps extends Pick<FollowMovedInstanceDeps, 'listInstances' | 'nowMs'> {
  readonly getMember: (name: string) => Member | undefined;
  readonly pool: StoragePool | undefined;
  /** Set if all members share the pool. */
  readonly sharedPool: StoragePool | undefined;
  /** Returns another object that already uses this volume's name in the pool on that member, if any. */
  readonly findNamesake: (member: string) => string | undefined;
  /** Returns the member to which an evacuation sends the volume, if the instance that uses it is unplaced. */
  readonly findRefuge: () => string | undefined;
}

/**
 * Begins, cancels and hands over the move of a placed volume to `spec.member`; the two hosts write the phases in between.
 * Returns its `Placed` condition.
 */
export function moveVolume(draft: Draft<StorageVolume>, member: string, deps: MovingDeps): Outcome {
  const { metadata, status } = draft;
  const requested = findTarget(draft, member);
  const to = requested ?? deps.findRefuge();
  const obstacle = to === undefined ? undefined : findObstacle(draft, member, to, deps);
  const isAlone = status.move?.instance === undefined;
  if (isAlone && (obstacle !== undefined || status.move?.to !== to)) delete status.move;
  if (to === undefined) return placedOn(member);
  const problem = obstacle ?? (status.move?.phase === 'Failed' ? status.move.message : undefined);
  if (problem !== undefined) {
    const wayOut = requested === undefined ? '' : `; set spec.member to ${member} to cancel`;
    const message = `stays on member ${member}, and cannot move to ${to}: ${problem}${wayOut}`;
    return { kind: 'settled', status: 'False', reason: cannotMoveReason, message };
  }
  status.move ??= { to, phase: 'Stopping', attempt: metadata.resourceVersion };
  if (status.move.phase !== 'Copied')
    return { kind: 'settled', reason: 'Moving', message: `moving from member ${member} to ${to}` };
  reassignVolumeToMember(draft, to, deps.nowMs());
  delete status.move;
  if (requested !== undefined) status.requestedMember = to;
  return placedOn(to);
}

export function placedOn(member: string): Outcome {
  return { kind: 'settled', ...describePlaced(member) };
}

/** Returns the member to move to, if any. Each `spec.member` is applied once, so a volume that followed an instance stays. */
function findTarget(
  { spec: { member: wanted = '' }, status }: Draft<StorageVolume>,
  member: string,
): string | undefined {
  // Earlier releases did not write `requestedMember`, so a volume that has already moved counts as having applied it.
  const hasFollowed = status.requestedMember === undefined && status.epoch !== undefined;
  if (wanted === '' || wanted === member || hasFollowed) status.requestedMember = wanted;
  return wanted === status.requestedMember ? undefined : wanted;
}

function findObstacle(
  { metadata, spec, status }: Draft<StorageVolume>,
  from: string,
  to: string,
  deps: MovingDeps,
): string | undefined {
  const user = deps.listInstances().find((one) => one.status?.member !== undefined);
  const userName = user?.metadata.name ?? status.move?.instance;
  if (userName !== undefined) return `instance ${userName} uses it; move that instance, or detach the volume`;
  if (deps.sharedPool !== undefined) return `all members share pool ${spec.pool}`;
  if (isDeleting(metadata)) return 'it is being deleted';
  if (spec.hold !== undefined) return 'a transfer has it on hold';
  if (status.path === undefined) return 'it has not been created yet';
  const source = deps.getMember(from);
  if (source === undefined || isMemberOffline(source)) return `member ${from} is offline`;
  return findTargetObstacle(to, spec.pool, deps);
}

function findTargetObstacle(
  to: string,
  poolName: string,
  { findNamesake, getMember, pool }: MovingDeps,
): string | undefined {
  const target = getMember(to);
  const away = target === undefined ? 'does not exist' : findUnschedulableReason(target);
  if (away !== undefined) return `member ${to} ${away}`;
  if (!isCreatedOnMember(pool, to)) return `member ${to} does not have pool ${poolName}`;
  const namesake = findNamesake(to);
  return namesake && `volume "${namesake}" has the same name in pool ${poolName} there`;
}
