import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';

/** `target` is a member, or a cluster group with a leading `@`. */
export function isAtTarget({ status }: Instance, target: string): boolean {
  return target.startsWith('@') ? status?.clusterGroup === target.slice(1) : status?.member === target;
}

/** Returns why a requested move has not started. */
export function findMoveHindrance({ metadata, status }: Instance): string | undefined {
  if (status?.move !== undefined) return status.move.phase === 'Pending' ? status.move.message : undefined;
  const resolved = findCondition(status, 'Resolved');
  const said = resolved?.status === 'False' ? resolved : findCondition(status, 'Placed');
  return said?.observedGeneration === metadata.generation ? said?.message : undefined;
}
