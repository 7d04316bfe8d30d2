import { findCondition } from '../conditions.ts';
import type { Member } from '../generated/member.ts';

/**
 * Whether the cluster considers the member offline. While it does, the controllers report the state of the member's
 * instances as unknown; otherwise its host agent reports it. Both check this before they write, so that they never
 * overwrite each other.
 */
export function isMemberOffline(member: Member | undefined): boolean {
  return findCondition(member?.status, 'Online')?.status === 'False';
}
