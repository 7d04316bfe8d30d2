import { isRestoreFinished } from '../api/cluster/backup.ts';
import { findCondition } from '../api/conditions.ts';
import { findExpiryMs } from '../api/find-expiry.ts';
import type { BackupRestore } from '../api/generated/backup-restore.ts';
import { backupRestores } from '../api/generated/resources.ts';
import type { Condition } from '../api/meta.ts';
import { restoreFinalizer } from '../api/names.ts';
import { nowLowerBound } from '../base/clock.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../reconcilers/finalizers.ts';
import { settled, type Step } from '../reconcilers/step.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { listKeysWhere, periodicKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';

const expiryLookEveryMs = 10_000;

/** Keeps a BackupRestore until it has finished, and deletes it once it has expired. `src/restore` carries it out. */
export function createBackupRestoreController(
  { backupRestores: informer }: ControllerInformers,
  clusterApi: ClusterApi,
  tools: ControllerTools,
): Controller {
  const { clock } = tools;
  const isExpired = (restore: BackupRestore): boolean =>
    nowLowerBound(clock) >= findExpiryMs(restore, findResult(restore)?.lastTransitionTime);
  const finalizer: Step<BackupRestore, unknown> = {
    run(draft) {
      if (!isDeleting(draft.metadata)) addFinalizer(draft.metadata, restoreFinalizer);
      else if (isRestoreFinished(draft)) removeFinalizer(draft.metadata, restoreFinalizer);
      return settled;
    },
  };
  const expiry: Step<BackupRestore, unknown> = {
    async run(draft, _deps, signal) {
      const { name, uid = '' } = draft.metadata;
      if (isExpired(draft))
        await clusterApi.delete(backupRestores, { name }, { uid, tombstone: { cause: 'Finished' } }, signal);
      return settled;
    },
  };
  return createController<BackupRestore, unknown>(
    {
      resource: backupRestores,
      informer,
      metadataSteps: [finalizer],
      statusSteps: [expiry],
      deletionSteps: [],
      depsFor: () => undefined,
      summarize(_stored, draft, unsettled) {
        // The member that carries out the restore reports its progress.
        if (draft.status.member !== undefined && !isRestoreFinished(draft)) return undefined;
        const { type, reason = 'Pending', message = '' } = findResult(draft) ?? {};
        return (
          unsettled ?? {
            status: type === 'Complete' ? 'True' : 'False',
            reason,
            message,
            isStalled: type === 'Failed',
          }
        );
      },
      alsoOn: [periodicKeys(() => listKeysWhere(informer, isExpired), expiryLookEveryMs, clock)],
    },
    tools,
  );
}

function findResult({ status }: BackupRestore): Condition | undefined {
  return findCondition(status, 'Complete') ?? findCondition(status, 'Failed');
}
