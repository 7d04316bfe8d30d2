import { randomBytes } from 'node:crypto';
import { basename, dirname, resolve } from 'node:path';
import { findInconsistency } from '../api/capture/consistency.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import { compareText } from '../base/compare-text.ts';
import { BackupDirectory } from './backup-directory.ts';
import type { BackupHeader } from './backup-index.ts';
import { isBucket, type BackupStore } from './backup-store.ts';

const idPattern = /^[a-z][a-z\d-]*-\d{8}-\d{6}-[\da-f]{6}$/;

/** The random suffix is needed because two clusters may write to one destination, with the same name and in the same second. */
export function nameBackup(schedule: string, nowMs: number): string {
  return `${schedule}-${formatStamp(nowMs)}-${randomBytes(3).toString('hex')}`;
}

function formatStamp(timeMs: number): string {
  return formatTimestamp(timeMs).replaceAll(/[-:Z]/g, '').replace('T', '-');
}

/** Goes by the ID, which the user has chosen. The time in a backup's summary could be forged. */
export function isStartedBy(id: string, timeMs: number): boolean {
  const stamp = /\d{8}-\d{6}(?=-[\da-f]{6}$)/.exec(id)?.[0];
  return stamp !== undefined && stamp <= formatStamp(timeMs);
}

export function scheduleOfBackup(id: string): string {
  return id.replace(/-\d{8}-\d{6}-[\da-f]{6}$/, '');
}

/** Splits the path of one backup's directory into its destination and ID. Returns undefined if the name is not a backup ID. */
export function splitBackupDirectory(
  directory: string,
): { readonly place: string; readonly id: string } | undefined {
  const whole = isBucket(directory) ? directory : resolve(directory);
  const id = basename(whole);
  return idPattern.test(id) ? { place: dirname(whole), id } : undefined;
}

/** Lists the backups, newest first. `warn` gets a line for each that is skipped because its summary file is unusable. */
export async function listBackups(
  backupStore: BackupStore,
  signal: AbortSignal,
  warn?: (line: string) => void,
): Promise<readonly BackupHeader[]> {
  const labels: BackupHeader[] = [];
  for (const id of await backupStore.listDirectories(signal)) {
    const label = idPattern.test(id)
      ? await new BackupDirectory(backupStore, id).readLabel(signal)
      : undefined;
    if (label !== undefined) labels.push(label);
    else if (idPattern.test(id))
      warn?.(`warning: skipping ${id}: its backup.json is missing, damaged, or of a later release`);
  }
  return labels.toSorted((a, b) => compareText(b.startedAt, a.startedAt));
}

/**
 * Chooses among a destination's backups, given newest first: the named one, else the newest complete one, else the newest that is not torn, else the newest.
 * Backups with all disks are preferred.
 */
export function chooseBackup(labels: readonly BackupHeader[], id: string | undefined): BackupHeader {
  const usable = labels.filter((one) => one.state !== 'Unfinished' && (id ?? one.id) === one.id);
  const whole = usable.filter(({ isSelective }) => isSelective !== true);
  const preferred = whole.length > 0 ? whole : usable;
  const chosen =
    preferred.find(({ state }) => state === 'Complete') ??
    preferred.find((one) => findInconsistency(one) === undefined) ??
    preferred[0];
  const advice = '"muster backup list PLACE" lists the backups';
  if (chosen === undefined)
    throw new Error(`no completed backup found${id === undefined ? '' : ` with the ID ${id}`}; ${advice}`);
  if (usable.some(({ clusterId }) => clusterId !== chosen.clusterId))
    throw new Error(`there are backups of several clusters, so choose one with --id; ${advice}`);
  return chosen;
}

/** Returns the other backups of the same schedule and cluster. No other backup is ever removed. */
export function listBackupsOfSameSchedule(
  labels: readonly BackupHeader[],
  own: BackupHeader,
): readonly BackupHeader[] {
  return labels.filter(
    ({ id, clusterId, schedule }) =>
      id !== own.id && clusterId === own.clusterId && schedule === own.schedule,
  );
}
