import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupSchedule, BackupScheduleStatus } from '../../api/generated/backup-schedule.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';

export interface Listing {
  /** The schedule's finished backups. */
  readonly ids: ReadonlySet<string>;
  readonly isRemote: boolean;
  /** False if there is no backup, as in a directory whose disk is not mounted. */
  readonly isAllEncrypted: boolean;
}

type Destination = BackupScheduleStatus['destination'];

/** Just under the hour between two listings of a bucket. A directory is listed more often, which is not worth a write. */
const renewMs = 55 * 60_000;

/** Returns `status.destination` after a listing, or after its failure with that message. */
export function describeDestination(
  { status }: BackupSchedule,
  listing: Listing | string,
  nowMs: number,
): Destination {
  const { destination, lastComplete, lastRun, running } = status ?? {};
  // The destination need not exist before the first run.
  if (typeof listing === 'string')
    return (
      lastRun && {
        remote: destination?.remote,
        problem: sanitizeAndTruncateLine(`its backups cannot be listed: ${listing}`, 1_000),
      }
    );
  if (lastRun === undefined && listing.ids.size === 0) return undefined;
  const isRecent = Math.abs(nowMs - Date.parse(destination?.seenAt ?? '')) < renewMs;
  // A run prunes before it reports its own backup.
  const isKnown = running === undefined || destination?.problem !== undefined;
  const isGone = isKnown && lastComplete !== undefined && !listing.ids.has(lastComplete.id);
  return {
    seenAt: isRecent ? destination?.seenAt : formatTimestamp(nowMs),
    remote: listing.isRemote,
    problem: isGone
      ? `its newest complete backup, ${lastComplete.id}, is no longer at the destination; bring it back, or take a new one`
      : undefined,
  };
}
