import type { Instance } from '../../api/generated/instance.ts';
import { isHealedSince, isSetBackSince } from '../../api/healing/run-lease.ts';
import type { InstanceRecord } from '../instance/instance-records.ts';

/**
 * What becomes of a copy that a move or a healing has left here, of an instance that is not placed here. Undefined when it
 * is no such copy, or may be the last one: then it is a stray, and a person decides.
 */
export function evaluateCopy(
  { uid, move, isDeleted, object, disk }: InstanceRecord,
  current: Instance | undefined,
  memberName: string,
): 'keep' | 'remove' | undefined {
  const same = current?.metadata.uid === uid ? current : undefined;
  if (same !== undefined && isHealedSince(same, object.status?.epoch)) return 'remove';
  // That disk is no copy, and stays: this member only lets go of it.
  if (disk !== undefined && disk.pool === same?.status?.sharedPool) return 'remove';
  if (move === undefined) return undefined;
  if (isDeleted === true || same?.metadata.deletionTimestamp !== undefined) return 'remove';
  if (takesPart(memberName, same)) return 'keep';
  // What never ran here, its source has kept.
  return move === 'arriving' || hasArrivedSince(object, same) ? 'remove' : undefined;
}

function takesPart(memberName: string, instance: Instance | undefined): boolean {
  const { from, to } = instance?.status?.move ?? {};
  return from === memberName || to === memberName;
}

function hasArrivedSince(left: Instance, current: Instance | undefined): boolean {
  if (current === undefined || isSetBackSince(current, left.status?.epoch)) return false;
  return (current.status?.arrivedEpoch ?? 0) > (left.status?.epoch ?? Infinity);
}
