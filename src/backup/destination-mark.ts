// A mount point without its mount is an ordinary directory. So a schedule marks its directory once, and needs that mark from then on.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { BackupSchedule } from '../api/generated/backup-schedule.ts';
import { isBucket, type BackupStore } from './backup-store.ts';
import { scheduleOfBackup } from './catalog.ts';

const markFile = '.muster-backups';

/** Returns the value of `status.markedDestination` once the schedule's present destination has its mark. */
export function identifyDestination({ spec: { member = '', to } }: BackupSchedule): string {
  return isBucket(to) ? to : `${member}:${to}`;
}

/** Marks a directory that is new to the schedule. Throws if a known one has lost its mark. */
export async function ensureMark(
  schedule: BackupSchedule,
  backupStore: BackupStore,
  signal: AbortSignal,
): Promise<void> {
  const { metadata, spec, status = {} } = schedule;
  if (isBucket(spec.to)) return;
  const ids = await backupStore.listDirectories(signal);
  const mark = await backupStore.open('.', markFile, signal);
  if (mark !== undefined) {
    await buffer(mark); // closes it
    return;
  }
  // A schedule of a release without marks is known by its backups.
  const isKnown =
    status.markedDestination === undefined
      ? status.lastComplete !== undefined
      : status.markedDestination === identifyDestination(schedule);
  if (isKnown && !ids.some((id) => scheduleOfBackup(id) === metadata.name))
    throw new Error(
      `directory ${spec.to} is not the one that this schedule has used, so its disk is probably not mounted; mount it, or accept this one with: touch ${spec.to}/${markFile}`,
    );
  await backupStore.write('.', markFile, Readable.from([]), signal);
}
