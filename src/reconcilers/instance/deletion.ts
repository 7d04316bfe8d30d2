import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import { settledFalse, type Step } from '../step.ts';

export interface DeletionDeps {
  readonly getMember: (name: string) => Member | undefined;
}

// How long a deletion's status is deferred. In effect this is at least half a second, because timestamps are
// truncated to whole seconds.
const quietMs = 1_500;

/**
 * Returns how much longer to defer the status of a deletion. Most deletions end by then, and the write would conflict
 * with the member's last one.
 */
export function findStatusDeferralMs(
  { deletionTimestamp }: Pick<Instance['metadata'], 'deletionTimestamp'>,
  nowMs: number,
): number | undefined {
  if (deletionTimestamp === undefined) return undefined;
  const ageMs = nowMs - Date.parse(deletionTimestamp);
  return ageMs >= 0 && ageMs < quietMs ? quietMs - ageMs : undefined;
}

/** Reports what a deletion waits for. The agents of the members that have the instance do the work. */
export const deletionStatusStep: Step<Draft<Instance>, DeletionDeps> = {
  condition: 'Deleted',
  run({ status }, { getMember }) {
    // The condition never becomes True, because the object is gone once the deletion is done.
    const { member: name, move } = status;
    const member = name === undefined ? undefined : getMember(name);
    if (member === undefined) {
      return settledFalse('Forgetting', 'the instance has no data on any member');
    }
    const source = isHandedOver(move) && move?.from !== name ? getMember(move?.from ?? '') : undefined;
    // The move is dropped if its source, which would have ended it, no longer exists.
    if (isHandedOver(move) && source === undefined) delete status.move;
    const away = [member, source].find((one) => one !== undefined && !isOnline(one));
    if (away === undefined)
      return settledFalse('CleaningUp', `member ${member.metadata.name} is removing the instance`);
    const message = `member ${away.metadata.name} is offline; it removes the instance when it is back`;
    return { kind: 'blocked', reason: 'MemberOffline', message };
  },
};
