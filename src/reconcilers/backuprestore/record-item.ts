import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupRestoreStatusItem as Progress } from '../../api/generated/backup-restore.ts';

const minuteMs = 60_000;
const longestMs: Partial<Record<Progress['state'], number>> = {
  AwaitingUpload: 5 * minuteMs,
  Uploading: 12 * 60 * minuteMs,
  Unpacking: 12 * 60 * minuteMs,
};
// The default timeout of a state. It allows a member that has just joined to create its pools and networks.
const patienceMs = 2 * minuteMs;
// A member retries indefinitely, which would block the items that are queued behind this one.
const maxFailures = 3;
// Keeps a status with 1,000 failed items well below the size limit of an object.
const longestMessage = 400;

export const noUploadMessage = 'no client uploaded it within 5 minutes';

/** Returns the item's new status entry. The item fails if it has been in one state for too long, or has failed too often. */
export function recordItem(
  before: Progress | undefined,
  next: Omit<Progress, 'since'>,
  nowMs: number,
): Progress {
  const isSame = before?.state === next.state;
  const since = isSame ? before.since : formatTimestamp(nowMs);
  const failures = next.state === 'Retrying' && !isSame ? (before?.failures ?? 0) + 1 : before?.failures;
  const entry = { ...next, message: next.message?.slice(0, longestMessage), since, failures };
  const isLate = nowMs - Date.parse(since) > (longestMs[next.state] ?? patienceMs);
  if (!isLate && failures !== maxFailures) return entry;
  const message = next.state === 'AwaitingUpload' ? noUploadMessage : `no progress: ${entry.message ?? ''}`;
  return { ...entry, state: 'Failed', since: formatTimestamp(nowMs), message };
}
