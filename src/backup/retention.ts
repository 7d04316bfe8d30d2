import { findInconsistency } from '../api/capture/consistency.ts';
import { defaultBackupsToKeep } from '../api/cluster/backup.ts';
import type { BackupScheduleSpec } from '../api/generated/backup-schedule.ts';
import type { BackupHeader } from './backup-index.ts';
import { listBackupsOfSameSchedule } from './catalog.ts';

export type Retention = Pick<BackupScheduleSpec, 'keep' | 'keepDaily' | 'keepMonthly' | 'keepWeekly'>;

const dayMs = 86_400_000;
const dayOf = ({ startedAt }: BackupHeader): number => Math.floor(Date.parse(startedAt) / dayMs);
// Day 0 was a Thursday, and weeks start on Monday.
const weekOf = (label: BackupHeader): number => Math.floor((dayOf(label) + 3) / 7);
const monthOf = ({ startedAt }: BackupHeader): string => startedAt.slice(0, 'YYYY-MM'.length);

/**
 * Returns the backups that no retention rule keeps once `current` is finished. `labels` describes all backups, newest first. A
 * partial backup never displaces a complete one, nor a torn one any other, and `current` stays even if the clock was set back.
 */
export function listExpired(
  labels: readonly BackupHeader[],
  current: BackupHeader,
  retention: Retention,
): readonly BackupHeader[] {
  const { keepDaily = 0, keepWeekly = 0, keepMonthly = 0 } = retention;
  const { keep = keepDaily + keepWeekly + keepMonthly > 0 ? 1 : defaultBackupsToKeep } = retention;
  // A backup from the future neither counts nor expires, because either clock may have been the wrong one.
  const earlier = listBackupsOfSameSchedule(labels, current).filter(
    ({ startedAt }) => !(Date.parse(startedAt) > Date.parse(current.startedAt)),
  );
  const all = [current, ...earlier];
  const complete = all.filter(({ state }) => state === 'Complete');
  const finished = all.filter(({ state }) => state !== 'Unfinished');
  const oldestComplete = complete[keep - 1];
  const recent =
    oldestComplete === undefined ? finished : finished.slice(0, finished.indexOf(oldestComplete));
  const partial = recent.filter(({ state }) => state === 'Partial');
  const isUntorn = (label: BackupHeader): boolean => findInconsistency(label) === undefined;
  const byCalendar = (periodOf: (label: BackupHeader) => number | string, count: number): BackupHeader[] =>
    // The later passes also keep a partial backup for each period that has no complete one.
    [complete, finished.filter(isUntorn), finished].flatMap((candidates) =>
      [...Map.groupBy(candidates, periodOf).values()]
        .slice(0, count)
        .flatMap(
          (period) =>
            period.find(({ state }) => state === 'Complete') ?? period.find(isUntorn) ?? period.slice(0, 1),
        ),
    );
  const kept = new Set([
    ...complete.slice(0, keep),
    ...partial.slice(0, keep),
    ...partial.filter(isUntorn).slice(0, keep),
    ...byCalendar(dayOf, keepDaily),
    ...byCalendar(weekOf, keepWeekly),
    ...byCalendar(monthOf, keepMonthly),
  ]);
  return all.filter((one) => !kept.has(one));
}
