import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Instance, InstanceStatusLastMove } from '../../api/generated/instance.ts';
import {
  liveMoveArrivingReason,
  moveIncludesVolume,
  isHandedOver,
  type Move,
} from '../../api/placement/move.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Draft } from '../draft.ts';
import { isMemberRequested } from '../instance/desired-member.ts';
import type { MoveDeps } from './move-deps.ts';
import { findTarget } from './obstacles.ts';

type Ending = Pick<InstanceStatusLastMove, 'message' | 'result'>;

const startGraceMs = 30_000;

export function findMoveResult(draft: Draft<Instance>, current: Move, deps: MoveDeps): Ending | undefined {
  const { status } = draft;
  const { from = status.member, to, phase, reason, message } = current;
  if (status.member !== (isHandedOver(current) ? to : from) || to === from) {
    return { result: 'Cancelled', message: 'it was assigned to another member during the move' };
  }
  if (phase === 'Failed') return { result: 'Failed', message };
  if (isHandedOver(current)) return findArrival(draft, deps);
  const isWithdrawn = reason === 'Requested' && !isMemberRequested(draft, to, deps.getMember);
  return isWithdrawn
    ? { result: 'Cancelled', message: `spec.placement no longer requests ${to}` }
    : undefined;
}

/**
 * Detects that the instance runs on the target. The source set `Running` and `Ready` to false when it stopped the
 * instance, so a true value comes from the target.
 */
function findArrival(draft: Draft<Instance>, deps: MoveDeps): Ending | undefined {
  const { status } = draft;
  // `status.move` must stay until the volumes have been reassigned to the target, because nothing else reassigns them.
  if (
    status.move?.volumes?.some(({ name }) => moveIncludesVolume(status.move, deps.getVolume(name))) === true
  )
    return undefined;
  // An evacuated source must not be switched off before it has released the disks.
  const isArriving = findCondition(status, 'Prepared')?.reason === liveMoveArrivingReason;
  if (isTrue(status, 'Running') || isTrue(status, 'Ready'))
    return isArriving ? undefined : { result: 'Moved' };
  if (findGraceMs(draft, deps) > 0) return undefined;
  // The instance has not started on the target. End the move if the spec asks for another member, so that it can go there.
  const next = isMemberRequested(draft, status.member ?? '', deps.getMember)
    ? undefined
    : findTarget(draft, deps);
  if (typeof next !== 'string') return undefined;
  return { result: 'Failed', message: `it was redirected to ${next} before it had started` };
}

/**
 * Returns how much longer the target has to start the instance. Another move before then would leave an orphaned copy on the
 * source.
 */
export function findGraceMs({ status }: Draft<Instance>, { nowMs }: MoveDeps): number {
  const { handedOverAt } = status.move ?? {};
  if (handedOverAt === undefined) return 0;
  // Use the absolute difference, because the previous leader's clock may have been hours ahead.
  return Math.max(0, startGraceMs - Math.abs(nowMs() - Date.parse(handedOverAt)));
}

export function endMove(
  { metadata: { generation }, status }: Draft<Instance>,
  { from = status.member, to, reason }: Move,
  ending: Ending,
  { nowMs }: Pick<MoveDeps, 'nowMs'>,
): void {
  status.move = undefined;
  status.lastMove = { from, to, reason, ...ending, generation, endedAt: formatTimestamp(nowMs()) };
  if (ending.result === 'Moved') status.arrivedEpoch = status.epoch;
}
