import { findCondition } from '../conditions.ts';
import type { Member } from '../generated/member.ts';
import { fencedAnnotation } from '../names.ts';

/** Since when the member is offline, which tells this outage from all others; undefined while it is online. */
export function findOutage({ status }: Member): string | undefined {
  const online = findCondition(status, 'Online');
  return online?.status === 'False' ? online.lastTransitionTime : undefined;
}

/** Whether a person has said, during this very outage, that its host is off. */
export function isDeclaredOff(member: Member): boolean {
  const outage = findOutage(member);
  return outage !== undefined && member.metadata.annotations?.[fencedAnnotation] === outage;
}

/** Whether what the member holds in a shared pool may be taken from it: it is gone, or its run leases have ended, or it is off. */
export function isWrittenOff(member: Member | undefined): boolean {
  if (member === undefined || isDeclaredOff(member)) return true;
  return findOutage(member) !== undefined && member.status?.healing?.state === 'Fenced';
}
