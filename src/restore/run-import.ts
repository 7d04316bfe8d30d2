import { apiError, ApiError, isApiError } from '../api/api-error.ts';
import type { ImportStatus } from '../api/formats/export-index.ts';
import { images } from '../api/generated/resources.ts';
import { describeError } from '../base/describe-error.ts';
import { applyPlan } from './apply/apply-plan.ts';
import { IncompleteRestoreError } from './apply/require-usable-disks.ts';
import { releaseImage } from './apply/stage-disk.ts';
import { describeState, isReady, type Client } from './client.ts';
import type { ImportRequest } from './plan/plan-import.ts';
import { ignoreCancellation, listCreatedOrClaimedObjects, startJob, type RestoreJob } from './restore-job.ts';
import { receiveExport, type Upload } from './sources/export-source.ts';
import type { RestoreSource } from './sources/source.ts';
import { undoRestore } from './undo-restore.ts';

/**
 * Imports an instance or a volume, within the request of its user. Until the object exists, a failure deletes
 * everything and rejects. From then on controllers and members do the work, and this function only reports their
 * progress and cleans up.
 */
export async function importArchive(
  client: Client,
  order: ImportRequest,
  upload: Upload,
  report: (status: ImportStatus) => void,
): Promise<void> {
  const receiving = startJob(client, 'import');
  const job = ignoreCancellation(receiving);
  const accepted: { about?: Pick<ImportStatus, 'name' | 'notes' | 'uid'>; member?: string | undefined } = {};
  try {
    const plan = await receiveExport(receiving, order, upload);
    const follow: RestoreSource['follow'] = (seen) => {
      // The volumes of an instance come first, and are deleted again unless the instance is created too.
      if (seen.kind !== order.kind && accepted.about === undefined) return;
      const about = (accepted.about ??= {
        name: seen.metadata.name,
        uid: seen.metadata.uid,
        notes: plan.notes,
      });
      accepted.member ??= seen.status?.member;
      if (!isReady(seen)) report({ phase: 'Running', ...about, message: describeState(seen) });
    };
    await applyPlan(
      job,
      { follow, fill: () => Promise.reject(new Error('an export is read only once')) },
      plan,
    );
  } catch (error) {
    const { about } = accepted;
    if (about === undefined) {
      const problem = isApiError(error)
        ? error
        : apiError('BadRequest', `cannot import the file: ${describeError(error)}`);
      throw job.created?.length === 0
        ? problem
        : new ApiError({ ...problem.status, message: await undo(job, problem) });
    }
    client.lasting.throwIfAborted();
    const giveUp = (): Promise<string> =>
      order.isAtomic === true ? undo(job, error) : leave(job, about.name, error);
    const message = error instanceof IncompleteRestoreError ? error.message : await giveUp();
    report({ phase: 'Failed', ...about, message });
    return;
  }
  report({ phase: 'Succeeded', name: '', notes: [], ...accepted.about, member: accepted.member });
}

async function undo(job: RestoreJob, error: unknown): Promise<string> {
  const outcome = await undoRestore(job, []).then(
    () => 'everything that was created has been removed',
    (failure: unknown) => `what was created is not yet deleted: ${describeError(failure)}`,
  );
  return `${describeError(error)}; ${outcome}`;
}

async function leave(job: RestoreJob, name: string, error: unknown): Promise<string> {
  for (const image of await listCreatedOrClaimedObjects(job, images).catch(() => []))
    await releaseImage(job, image, true);
  // A conflict means that the imported object was deleted.
  const advice = `; the import continues once that is fixed, or delete ${name} to cancel it`;
  return `${describeError(error)}${isApiError(error, 'Conflict') ? '' : advice}`;
}
