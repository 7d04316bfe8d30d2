import { findCondition } from '../conditions.ts';
import type { Member } from '../generated/member.ts';

/**
 * Whether the cluster has given up waiting for a word from the member. While it has, the controllers report on the member's
 * instances, and say that nobody knows; otherwise its host agent does. Both ask this before they write, so that they never
 * write against each other.
 */
export function isUnheard(member: Member | undefined): boolean {
  return findCondition(member?.status, 'Online')?.status === 'False';
}
