import { findCondition } from '../conditions.ts';
import type { Member } from '../generated/member.ts';
import { fencedAnnotation } from '../names.ts';

/** Returns the time at which the member went offline, which identifies this outage. Returns undefined while it is online. */
export function findOutageStartTime({ status }: Member): string | undefined {
  const online = findCondition(status, 'Online');
  return online?.status === 'False' ? online.lastTransitionTime : undefined;
}

/** Whether a user has confirmed, during the current outage, that the member's host is powered off. */
export function isConfirmedPoweredOff(member: Member): boolean {
  const outage = findOutageStartTime(member);
  return outage !== undefined && member.metadata.annotations?.[fencedAnnotation] === outage;
}

/** Whether the member's disks in a shared pool may be taken over: it was removed, fenced, or declared powered off. */
export function mayTakeOverSharedDisks(member: Member | undefined): boolean {
  if (member === undefined || isConfirmedPoweredOff(member)) return true;
  return findOutageStartTime(member) !== undefined && member.status?.healing?.state === 'Fenced';
}
