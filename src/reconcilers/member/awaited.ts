import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import { isOnline } from './availability.ts';
import type { OnlineDeps } from './online.ts';

export interface ExpectedAbsenceDeps extends Pick<OnlineDeps, 'nowMs' | 'offlineThresholdMs' | 'silenceOf'> {
  /** Whether this leader is the first one since all hosts were powered off. */
  readonly isColdStart: boolean;
  readonly coldStartMs: () => number;
  readonly isShuttingDown: () => boolean;
}

/**
 * Marks a member whose absence is expected, as after a cluster shutdown. The mark is stored, so that it outlasts this leader.
 * This step runs before `online`, so that the member is never seen offline without the mark.
 */
export const expectedAbsenceStep: Step<Draft<Member>, ExpectedAbsenceDeps> = {
  run(draft, { coldStartMs, isColdStart, isShuttingDown, nowMs, offlineThresholdMs, silenceOf }) {
    const { metadata, status } = draft;
    const { ms, isHeard } = silenceOf(metadata.name);
    // A member that had failed before the power cut is not waited for.
    const isLate = isColdStart && !isHeard && (isOnline(draft) || status.shutDownAt !== undefined);
    if ((isHeard && ms < offlineThresholdMs()) || (ms >= coldStartMs() && !isShuttingDown()))
      delete status.awaitedSince;
    else if (isLate || isShuttingDown()) status.awaitedSince ??= formatTimestamp(nowMs());
    return settled;
  },
};
