import type { Instance } from '../../api/generated/instance.ts';
import { isHealedSince, isHealedFromStandbySince } from '../../api/healing/run-lease.ts';
import type { InstanceRecord } from '../storage/instance-records.ts';

/**
 * Decides what to do with a disk copy that a move or a failover has left on this member, for an instance that is placed
 * elsewhere. Returns undefined if it is not such a copy, or may be the last one. It is then reported as a stray (an orphan).
 */
export function decideLeftoverCopyAction(
  { uid, move, isDeleted, object, disk }: InstanceRecord,
  current: Instance | undefined,
  memberName: string,
): 'keep' | 'remove' | undefined {
  const same = current?.metadata.uid === uid ? current : undefined;
  if (same !== undefined && isHealedSince(same, object.status?.epoch)) return 'remove';
  // A shared disk is not a copy, and is not deleted: this member only detaches it.
  if (disk !== undefined && disk.pool === same?.status?.sharedPool) return 'remove';
  if (move === undefined) return undefined;
  if (isDeleted === true || same?.metadata.deletionTimestamp !== undefined) return 'remove';
  if (takesPart(memberName, same)) return 'keep';
  // An incoming copy can go, because the source still has the disk. An outgoing one can go once the instance has arrived.
  return move === 'arriving' || hasArrivedSince(object, same) ? 'remove' : undefined;
}

function takesPart(memberName: string, instance: Instance | undefined): boolean {
  const { from, to } = instance?.status?.move ?? {};
  return from === memberName || to === memberName;
}

function hasArrivedSince(left: Instance, current: Instance | undefined): boolean {
  if (current === undefined || isHealedFromStandbySince(current, left.status?.epoch)) return false;
  return (current.status?.arrivedEpoch ?? 0) > (left.status?.epoch ?? Infinity);
}
