import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import { reportCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';

export type GetMember = (name: string) => Member | undefined;

/** Whether an instance still looks as its member left it, although nobody can tell whether that holds. */
export function looksKnown({ status }: Instance, getMember: GetMember): boolean {
  if (status?.member === undefined || status.state === 'Unknown') return false;
  return isUnheard(getMember(status.member));
}

/** Only what would be relied on. The rest is the last that is known, such as its addresses, and of use to whoever looks for it. */
export function reportUnknown(draft: Draft<Instance>, nowMs: number): void {
  const { metadata, status } = draft;
  status.state = 'Unknown';
  for (const type of ['Running', 'Ready'])
    reportCondition(metadata, status, type, describeUnknown(draft), nowMs);
}

/** `Ready` of one of which it is said, after a change: its member cannot look at that either. */
export function summarizeUnknown(instance: Instance, getMember: GetMember): ConditionText | undefined {
  const { member, state } = instance.status ?? {};
  if (member === undefined || state !== 'Unknown' || !isUnheard(getMember(member))) return undefined;
  return describeUnknown(instance);
}

function describeUnknown({ status }: Instance): ConditionText {
  const message = `member ${status?.member ?? ''} is offline; the instance's state is unknown until it is back`;
  return { status: 'Unknown', reason: 'MemberOffline', message };
}
