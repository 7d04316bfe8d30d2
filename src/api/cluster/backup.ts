import type { BackupRestore, BackupRestoreStatusItem } from '../generated/backup-restore.ts';
import type { BackupSchedule } from '../generated/backup-schedule.ts';

/** Where a backup of the whole cluster is taken, from any member. */
export const backupPath = '/muster/v1/backup';
/** Says as JSON what the backup that follows holds. */
export const backupHeader = 'muster-backup';

/** The summary of a backup, sent in a header before its content. */
export interface BackupSummary {
  readonly clusterId: string;
  readonly epoch: number;
  readonly revision: number;
  readonly entryCount: number;
  readonly featureLevel: number;
  readonly version: string;
  readonly createdAt: string;
}

/** On the Snapshots that a backup is made from: its schedule. On the Images by which a restore brings content: the uid of whose it is. */
export const backupLabel = 'muster.dev/backup';

/** How many complete backups stay unless a schedule says it. */
export const keptBackups = 7;

/** Of what has `status.recovery` and no disk: only then does a restore send one. */
export const awaitsBackupReason = 'AwaitsBackup';

export function describeAwaitedBackup(backup: string): { readonly reason: string; readonly message: string } {
  const message = `its disk is lost and is being restored from backup ${backup}; if "muster backup restore" has exited, run it again`;
  return { reason: awaitsBackupReason, message };
}

/** By the reader's clock: the member that would say so may be the one that has failed. */
export function isOverdue({ status }: BackupSchedule, nowMs: number): boolean {
  return Date.parse(status?.overdueAt ?? '') < nowMs;
}

/** The reason of a BackupRestore that failed because its spec does not fit the cluster. It has changed nothing. */
export const restoreRejectedReason = 'Rejected';

/** The reason of a BackupRestore that was undone because the API refused one of its requester's writes. */
export const restoreRefusedReason = 'Refused';

/** On the objects that a BackupRestore has created: its UID. A failed restore deletes them by it. */
export const restoredByAnnotation = 'muster.dev/restored-by';

/** On an instance whose disk came from a backup, and on the Snapshot that delivers such a disk: the instance's name there. */
export const restoredFromAnnotation = 'muster.dev/restored-from';

/** The reason of a BackupRestore that failed after `status.committed`. Nothing was undone. */
export const restoreNotStartedReason = 'NotStarted';

export function isRestoreFinished({ status }: BackupRestore): boolean {
  return ['Succeeded', 'Failed', 'Cancelled'].includes(status?.phase ?? '');
}

export function isItemFinished({ state }: Pick<BackupRestoreStatusItem, 'state'>): boolean {
  return ['Restored', 'Unchanged', 'Absent', 'Failed'].includes(state);
}
