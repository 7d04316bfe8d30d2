import { isWitness } from '../../api/cluster/witness.ts';
import { isWaitingForHost, memberStateOf } from '../../api/cluster/member-state.ts';
import { isTrue } from '../../api/conditions.ts';
import { memberSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';

/** Whether the member has sent a heartbeat within the offline threshold. An evacuated member can be online. */
export function isOnline({ status }: Member): boolean {
  return isTrue(status, 'Online');
}

/** Returns why nothing new may be placed on the member, or undefined. The text completes "member a …". */
export function findUnschedulableReason(member: Member): string | undefined {
  if (member.metadata.deletionTimestamp !== undefined) return 'is being removed';
  if (isWitness(member)) return 'is a witness';
  if (memberSettings(member.spec).evacuated) return 'is evacuated';
  if (!isOnline(member)) return isWaitingForHost(member) ? 'has not joined yet' : 'is offline';
  const healing = member.status?.healing?.state ?? 'Watched';
  if (healing !== 'Watched' && healing !== 'Waiting') return 'is in quarantine';
  const { state, message } = memberStateOf(member);
  if (state === 'Unreachable') return 'is unreachable';
  return state === 'Blocked' ? `is blocked: it ${message}` : undefined;
}
