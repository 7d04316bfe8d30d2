import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';
import { describeClaim, findDisruptionClaim, claimRemovesInstance } from '../instance/claim.ts';
import { describeMove } from './move.ts';

/** Whether the instance has reached `target`, which is a member, or a cluster group with a leading `@`. */
export function isAtTarget({ status }: Instance, target: string): boolean {
  return target.startsWith('@') ? status?.clusterGroup === target.slice(1) : status?.member === target;
}

/** Describes the progress of a requested move that is not blocked. */
export function describeMoveProgress(instance: Instance): string | undefined {
  const { move } = instance.status ?? {};
  const claim = findDisruptionClaim(instance);
  return move === undefined ? claim && describeClaim(claim) : describeMove(move);
}

/** Returns why a requested move has not started, unless it only waits for its turn. */
export function readMoveBlocker(instance: Instance): string | undefined {
  const { metadata, status } = instance;
  const claim = findDisruptionClaim(instance);
  if (claim !== undefined && status?.state !== 'Unknown')
    return claimRemovesInstance(claim) ? describeClaim(claim) : undefined;
  if (status?.move !== undefined) return status.move.phase === 'Pending' ? status.move.message : undefined;
  const resolved = findCondition(status, 'Resolved');
  const said = resolved?.status === 'False' ? resolved : findCondition(status, 'Placed');
  // The claim has just ended, and the controller has not seen that yet.
  if (said?.reason === 'MoveQueued') return undefined;
  return said?.observedGeneration === metadata.generation ? said?.message : undefined;
}
