import type { BackupRestore, BackupRestoreStatusItem } from '../generated/backup-restore.ts';
import type { BackupSchedule } from '../generated/backup-schedule.ts';
import type { Operation } from '../generated/operation.ts';
import { overSizeCondition } from '../storage/disk-space.ts';

/** The endpoint that returns a backup of the whole cluster. Any member serves it. */
export const backupPath = '/muster/v1/backup';
/** The response header with the `BackupSummary`, as JSON. */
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

/**
 * A label on the Snapshots that a backup is made from: the name of the backup's schedule. On the Images through which a
 * restore delivers a disk: the uid of the object that the disk belongs to.
 */
export const backupLabel = 'muster.dev/backup';

/** How many complete backups are kept, unless the schedule sets a number. */
export const defaultBackupsToKeep = 7;

/** The reason of an object that has `status.recovery` but no disk. A restore sends a disk only in this state. */
export const awaitsBackupReason = 'AwaitsBackup';

export function describeAwaitedBackup(backup: string): { readonly reason: string; readonly message: string } {
  const message = `its disk is lost and is being restored from backup ${backup}; if "muster backup restore" has exited, run it again`;
  return { reason: awaitsBackupReason, message };
}

/** True only for a schedule that an earlier release has stored. It runs, without a key. */
export function lacksEncryptionChoice({ spec }: Pick<BackupSchedule, 'spec'>): boolean {
  return spec.keySecretName === undefined && spec.encryption === undefined;
}

export function describeEncryptionChoice(schedule: string): string {
  return `muster backup set ${schedule} --key-file FILE, or with --encryption none`;
}

/** Whether a backup is overdue by the reader's clock. The member that would report the delay may be the one that has failed. */
export function isOverdue({ status }: BackupSchedule, nowMs: number): boolean {
  return Date.parse(status?.overdueAt ?? '') < nowMs;
}

/** Returns why a reconciled schedule will start no backup by itself. */
export function explainInactiveSchedule({
  spec,
  status,
}: Pick<BackupSchedule, 'spec' | 'status'>): string | undefined {
  if ((spec.schedule ?? '') === '') return 'it runs only on request, because it has no schedule';
  if (spec.suspend === true) return 'it runs only on request, because it is suspended';
  return status?.nextRunAt === undefined ? 'its schedule matches no time within a year' : undefined;
}

export const maxLockDays = 365;

/** Locks are extended in steps of a quarter of their period. */
export function findLongestLockDays(lockDays: number): number {
  return lockDays + Math.ceil(lockDays / 4);
}

export function describeLockPeriod(lockDays: number): string {
  return `each run locks the retained backups for ${lockDays} to ${findLongestLockDays(lockDays)} days; a lock cannot be shortened or removed, and its storage is billed until it ends`;
}

/** Returns how the backups of a schedule with `lockDays` lack that protection. */
export function findObjectLockProblem({ spec, status }: BackupSchedule, nowMs: number): string | undefined {
  const { lastComplete, lastRun, lockedUntil, nextRunAt, running } = status ?? {};
  const hasBackup = lastComplete !== undefined || ['Complete', 'Partial'].includes(lastRun?.state ?? '');
  if (spec.lockDays === undefined || !hasBackup) return undefined;
  if (lockedUntil === undefined) return 'its newest backup is not locked';
  if (Date.parse(lockedUntil) < nowMs) return `its locks ended at ${lockedUntil}`;
  const isScheduled = (spec.schedule ?? '') !== '';
  const endsEarly =
    running === undefined &&
    (nextRunAt === undefined ? isScheduled : Date.parse(lockedUntil) < Date.parse(nextRunAt));
  return endsEarly ? `its locks end at ${lockedUntil}, before its next run` : undefined;
}

/** Returns what a run has found that someone else has done to the locked backups. */
export function describeTampering({ status }: BackupSchedule): string | undefined {
  const { firstSeenAt, message } = status?.tampering ?? {};
  return message && `tampering, first seen at ${firstSeenAt ?? ''}: ${message}`;
}

/** The reason of a BackupRestore that failed because its spec does not fit the cluster. It has changed nothing. */
export const restoreRejectedReason = 'Rejected';

/** The reason of a BackupRestore that was undone because the API refused one of its requester's writes. */
export const restoreRefusedReason = 'Refused';

/**
 * An annotation on the objects that a BackupRestore has created: the restore's UID, by which a failed restore finds and
 * deletes them. Unlike a UID in the status, it is stored together with the object. Admission keeps users from forging
 * it.
 */
export const restoredByAnnotation = 'muster.dev/restored-by';

/** On a BackupRestore without a schedule: which content its client has opened under the backup's ID. */
export const indexDigestAnnotation = 'muster.dev/backup-index-digest';

/** An extra attribute of the user that a BackupRestore impersonates. No login or client impersonation can have it. */
export const restoreUserExtraKey = 'authentication.muster.dev/backup-restore';

/**
 * An annotation on an instance whose disk came from a backup, and on the Snapshot that delivers such a disk: the
 * instance's name in the backup.
 */
export const restoredFromAnnotation = 'muster.dev/restored-from';

/** The reason of a BackupRestore that failed after `status.committed`. Nothing was undone. */
export const restoreNotStartedReason = 'NotStarted';

/** The reason of a BackupRestore that has restored what it could, while a disk in its scope is missing. Nothing was undone. */
export const restoreDisksMissingReason = 'DisksMissing';

/** Whether a restore has failed because a disk is missing or cannot be written to. It has kept what it has restored. */
export function isIncompleteReason(reason: string | undefined): boolean {
  return reason === restoreDisksMissingReason || reason === overSizeCondition;
}

export function isRestoreFinished({ status }: BackupRestore | Operation): boolean {
  return ['Succeeded', 'Failed', 'Cancelled'].includes(status?.phase ?? '');
}

export function isRestoreItemFinished({ state }: Pick<BackupRestoreStatusItem, 'state'>): boolean {
  return ['Restored', 'Unchanged', 'Absent', 'Failed'].includes(state);
}
