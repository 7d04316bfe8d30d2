import {
  isIncompleteReason,
  isRestoreFinished,
  restoreNotStartedReason,
  restoreRefusedReason,
  restoreRejectedReason,
} from '../api/cluster/backup.ts';
import { findCondition } from '../api/conditions.ts';
import type { BackupRestore } from '../api/generated/backup-restore.ts';
import type { Operation } from '../api/generated/operation.ts';
import { backupRestores } from '../api/generated/resources.ts';
import type { RestorePoint } from '../api/generated/restore-point.ts';
import { findDeadlineMs } from '../api/operation-deadline.ts';
import { readyCondition } from '../api/report-condition.ts';
import { cleanupTimeoutMs } from './plan-operation.ts';
import { fail, succeed, type Step } from './step.ts';

export interface RestoreFacts {
  readonly operation: Operation;
  readonly point: RestorePoint | undefined;
  /** The BackupRestore that does the work. */
  readonly restore: BackupRestore | undefined;
  readonly nowMs: number;
}

/** How long a finished BackupRestore is kept, so that an administrator can read why it failed. */
const keptSeconds = 86_400;

export function nameRestoreFor({ metadata }: Operation): string {
  return `operation-${metadata.uid ?? ''}`;
}

/**
 * Plans the actions RestoreBackup, RestoreTrash, and Restore with volumes. Each creates a BackupRestore that writes as the requester, and waits for it. Returns
 * undefined if nothing is left to do.
 */
export function planBackupRestore(facts: RestoreFacts): Step | undefined {
  const { operation, point, restore, nowMs } = facts;
  const { metadata, spec, status = {} } = operation;
  if (status.outcome !== undefined) return planCleanup(facts);
  if (restore !== undefined && status.applied !== true) return { kind: 'applied' };
  if (restore !== undefined && isRestoreFinished(restore)) return describeEnd(restore);
  if (spec.cancel === true || metadata.deletionTimestamp !== undefined)
    return { kind: 'end', phase: 'Cancelled', reason: 'Cancelled', message: 'it was cancelled' };
  if (nowMs >= findDeadlineMs(operation)) return fail('TimedOut', 'timed out');
  const bytes = restore?.status?.byteProgress;
  if (restore !== undefined)
    return { kind: 'wait', message: describeProgress(restore), ...(bytes && { bytes }) };
  return planCreation(operation, point);
}

function planCreation(operation: Operation, point: RestorePoint | undefined): Step {
  const { metadata, spec, status } = operation;
  if (status?.applied === true) return fail('Deleted', 'an administrator cancelled the restore');
  const { snapshot, trashItem, withSettings } = spec;
  if ((point ?? trashItem ?? snapshot) === undefined)
    return fail('Deleted', `restore point ${spec.restorePoint ?? ''} was deleted`);
  const object: BackupRestore = {
    apiVersion: backupRestores.apiVersion,
    kind: backupRestores.kind,
    metadata: { name: nameRestoreFor(operation) },
    spec: {
      backup: point?.metadata.name ?? trashItem?.name ?? 'snapshot',
      schedule: point?.spec.schedule,
      ...(trashItem && { trashItem }),
      ...(snapshot !== undefined && { snapshot: { name: snapshot, withSettings } }),
      of: { ...spec.of, namespace: metadata.namespace ?? '' },
      diskID: spec.diskID,
      to: spec.to && { name: spec.to.name },
      overwrite: spec.overwrite,
      keepVolumes: spec.keepVolumes,
      ttlSecondsAfterFinished: keptSeconds,
      // Without a user, the BackupRestore would write with the permissions of its creator, the controller.
      user: status?.requester ?? { name: 'system:anonymous', groups: [] },
    },
  };
  return { kind: 'create', object };
}

/** Deleting a restore undoes it. The operation waits for that, so that a retry can use the same names. */
function planCleanup({ operation: { status = {} }, restore, nowMs }: RestoreFacts): Step | undefined {
  if (restore === undefined) return undefined;
  if (isRestoreFinished(restore)) {
    const isTooLate = restore.status?.phase === 'Succeeded' && status.outcome?.phase !== 'Succeeded';
    return isTooLate ? { kind: 'resume' } : undefined;
  }
  if (restore.metadata.deletionTimestamp === undefined) return { kind: 'delete', object: restore };
  const isLate = nowMs - Date.parse(status.finishedAt ?? '') > cleanupTimeoutMs;
  return isLate ? undefined : { kind: 'wait', message: 'undoing the restore' };
}

function describeProgress({ status }: BackupRestore): string {
  if (status?.phase !== 'Running') return 'waiting for the restore to start';
  const done = status.progress === undefined ? [] : `${status.progress} done`;
  return ['restoring', done, status.reading ?? []].flat().join(', ');
}

/**
 * Converts the result of a BackupRestore. Its message is passed on only for a rejection, a refusal or an incomplete result, which is about the
 * requester's own objects. Any other message can name the backup destination or its Secrets.
 */
function describeEnd({ metadata, spec, status }: BackupRestore): Step {
  if (status?.phase === 'Succeeded') return succeed(status.notes?.join('; '));
  const { reason, message = '' } = findCondition(status, readyCondition) ?? {};
  if (
    reason === restoreRejectedReason ||
    reason === restoreRefusedReason ||
    isIncompleteReason(reason) ||
    (spec.trashItem ?? spec.snapshot) !== undefined
  )
    return fail(reason ?? 'RestoreFailed', message);
  if (reason === restoreNotStartedReason)
    return fail(reason, 'the disks are restored, but the instance may still be stopped');
  return fail(
    'RestoreFailed',
    `the restore failed; an administrator can read the cause in BackupRestore ${metadata.name}`,
  );
}
