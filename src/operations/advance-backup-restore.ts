import { isApiError } from '../api/api-error.ts';
import type { Operation } from '../api/generated/operation.ts';
import { backupRestores, restorePoints } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ClusterReader, ClusterWriter } from '../runtime/cluster-api.ts';
import { nameRestoreFor, planBackupRestore } from './plan-backup-restore.ts';
import { fail, type Step, type Write } from './step.ts';

/**
 * Makes the next write with the controller's permissions, because the requester may not use BackupRestores. Returns the
 * status to report.
 */
export async function advanceBackupRestore(
  api: ClusterReader & ClusterWriter,
  operation: Operation,
  nowMs: number,
  signal: AbortSignal,
): Promise<Exclude<Step, Write> | undefined> {
  const { metadata, spec } = operation;
  const [point, restore] = await Promise.all([
    spec.restorePoint === undefined
      ? undefined
      : api.get(restorePoints, { ...metadata, name: spec.restorePoint }, signal),
    api.get(backupRestores, { name: nameRestoreFor(operation) }, signal),
  ]);
  const step = planBackupRestore({ operation, point, restore, nowMs });
  if (step === undefined || !('object' in step)) return step;
  if (step.kind === 'delete') {
    // Conditional, so that a restore that has finished meanwhile is not deleted.
    const { resourceVersion = '' } = step.object.metadata;
    await api.delete(backupRestores, step.object.metadata, { resourceVersion }, signal);
    return { kind: 'wait', message: 'undoing the restore' };
  }
  try {
    await api.create<KubernetesObject>(backupRestores, step.object, signal);
    return { kind: 'applied' };
  } catch (error) {
    if (isApiError(error, 'Forbidden', 'Invalid'))
      return fail(error.status.reason ?? 'Refused', error.message);
    throw error;
  }
}
