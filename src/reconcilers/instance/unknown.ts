import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { reportCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';

export type GetMember = (name: string) => Member | undefined;

/** Whether the instance's status still shows its last reported state although its member is offline. */
export function showsStaleState({ status }: Instance, getMember: GetMember): boolean {
  if (status?.member === undefined || status.state === 'Unknown') return false;
  return isMemberOffline(getMember(status.member));
}

/** Marks only the state, `Running` and `Ready` as unknown. The other last known values, such as addresses, remain useful. */
export function reportUnknown(draft: Draft<Instance>, nowMs: number): void {
  const { metadata, status } = draft;
  status.state = 'Unknown';
  for (const type of ['Running', 'Ready'])
    reportCondition(metadata, status, type, describeUnknown(draft), nowMs);
}

/** Returns `Ready` for an instance whose state is Unknown, because its offline member cannot report on a spec change. */
export function summarizeUnknown(instance: Instance, getMember: GetMember): ConditionText | undefined {
  const { member, state } = instance.status ?? {};
  if (member === undefined || state !== 'Unknown' || !isMemberOffline(getMember(member))) return undefined;
  return describeUnknown(instance);
}

function describeUnknown({ status }: Instance): ConditionText {
  const message = `member ${status?.member ?? ''} is offline; the instance's state is unknown until it is back`;
  return { status: 'Unknown', reason: 'MemberOffline', message };
}
