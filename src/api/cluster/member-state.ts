// The only reader of a Member's `status.state`, so that every client and controller sees the same state.
import { findCondition, isTrue } from '../conditions.ts';
import type { Member, MemberStatus } from '../generated/member.ts';

export type MemberState = NonNullable<MemberStatus['state']>;
type WithStatus = Pick<Member, 'status'>;

/** A Member condition: whether the other members can connect to it. A leader of 0.5.0 does not maintain it. */
export const reachableCondition = 'Reachable';

/** Returns the member's state and its cause. A Member has no stored state when it is new, or pending below feature level 7. */
export function memberStateOf({ status }: WithStatus): {
  readonly state: MemberState;
  readonly message: string;
} {
  if (status?.state !== undefined) return { state: status.state, message: status.message ?? '' };
  const online = findCondition(status, 'Online');
  if (online !== undefined)
    return { state: online.status === 'True' ? 'Online' : 'Offline', message: online.message };
  return { state: 'Pending', message: findCondition(status, 'Joined')?.message ?? '' };
}

export function isMemberIn(member: WithStatus | undefined, ...states: readonly MemberState[]): boolean {
  return member !== undefined && states.includes(memberStateOf(member).state);
}

/** Whether the state is a fault, as opposed to one that was asked for or that passes by itself. */
export function isMemberFailing(member: WithStatus): boolean {
  return isMemberIn(member, 'Offline', 'Unreachable', 'Blocked');
}

/** Whether a declared Member lacks nothing but its host. */
export function isWaitingForHost(member: WithStatus): boolean {
  const { reason } = findCondition(member.status, 'Joined') ?? {};
  return isMemberIn(member, 'Pending') && (reason === 'WaitingForHost' || reason === 'WaitingForJoin');
}

export function withoutPending(members: readonly Member[]): readonly Member[] {
  return members.filter((member) => !isMemberIn(member, 'Pending'));
}

/** Leaves out Members without a host: those that are only declared, and those that a cluster restore left behind. */
export function listJoinedMembers(members: readonly Member[]): readonly Member[] {
  return members.filter(({ status }) => status?.id !== undefined || isTrue(status, 'Online'));
}
