// Repeating "trash restore --overwrite" undoes a swap. That is meant only if the user has seen the swap succeed, which the
// cluster cannot know. So the command marks its Operation, and removes the mark when it reports the result.
import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { restoreDisksMissingReason } from '../api/cluster/backup.ts';
import type { Operation, OperationSpec } from '../api/generated/operation.ts';
import { operations } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import { classifyProgress } from '../api/instance/instance-progress.ts';
import { targetNameOf } from '../api/operation.ts';
import { describeUnusableDisk } from '../api/storage/describe-unusable-disk.ts';
import { describeSnapshotSource, snapshotSources } from '../api/storage/snapshot-source.ts';
import { hasTakenEffect, isUnreported, unreportedAnnotation } from '../api/storage/trash-retry.ts';
import { hasFinished } from '../operations/advance-operation.ts';
import type { Target } from '../operations/step.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { followOperation } from './shared/run-operation.ts';

/** Long enough for a retry after a weekend. */
const unreportedSeconds = 7 * 86_400;
const reportedSeconds = 3_600;

/** A mark that the user cannot remove would turn each undo into a retry. The API authorizes before it looks for the object. */
export function mayRemoveMark({ clusterApi, namespace, signal }: ClusterConnection): Promise<boolean> {
  return clusterApi.mergePatch(operations, { namespace, name: 'none' }, {}, { isDryRun: true }, signal).then(
    () => true,
    (error: unknown) => !isApiError(error, 'Forbidden'),
  );
}

export function markUnreported(operation: Operation): Operation {
  return {
    ...operation,
    metadata: { ...operation.metadata, annotations: { [unreportedAnnotation]: 'true' } },
    spec: { ...operation.spec, ttlSecondsAfterFinished: unreportedSeconds },
  };
}

export async function markReported(
  { clusterApi, signal }: ClusterConnection,
  operation: Operation,
): Promise<void> {
  if (!isUnreported(operation)) return;
  const patch = {
    metadata: { annotations: { [unreportedAnnotation]: null } },
    spec: { ttlSecondsAfterFinished: reportedSeconds },
  };
  await retryDuringElection(() =>
    clusterApi.mergePatch(operations, operation.metadata, patch, {}, signal),
  ).catch(ignoreReasons('Forbidden', 'NotFound'));
}

/** Returns the restores into this object whose success no command has reported. */
export async function listUnreported(
  { clusterApi, namespace, signal }: ClusterConnection,
  { kind, name }: OperationSpec['of'],
): Promise<readonly Operation[]> {
  const listed = await clusterApi.list(operations, { namespace }, signal).catch(ignoreReasons('Forbidden'));
  return (listed?.items ?? []).filter(
    (one) => isUnreported(one) && one.spec.of.kind === kind && targetNameOf(one.spec) === name,
  );
}

/**
 * Takes up a restore whose command has failed or was interrupted. Returns false if there is none that has changed the disks,
 * so that the command has to restore them itself. `readNewest` returns the item that it would choose.
 */
export async function resumeUnreported(
  connection: ClusterConnection,
  of: OperationSpec['of'],
  readNewest: () => Promise<TrashItem | undefined>,
): Promise<boolean> {
  const { clusterApi, namespace, signal } = connection;
  for (const listed of await listUnreported(connection, of)) {
    // Its result is read below. An error that is not its result leaves it unfinished.
    const failure: unknown = await followOperation(connection, listed, {}).catch((error: unknown) => error);
    const operation = await clusterApi.get(operations, listed.metadata, signal);
    if (operation === undefined || !hasFinished(operation)) throw failure;
    const target = await clusterApi.get<Target>(
      snapshotSources[of.kind],
      { namespace, name: of.name },
      signal,
    );
    const newest = await readNewest();
    if (target === undefined || !hasTakenEffect(operation, target, newest)) continue;
    // The former disk has no item yet if its member is offline.
    const isFormer =
      (newest?.metadata.creationTimestamp ?? '') >= (operation.metadata.creationTimestamp ?? '');
    const undo = isFormer ? `; to undo that, name the item ${newest?.metadata.name ?? ''}` : '';
    const done = `an earlier command has restored ${operation.spec.trashItem?.name ?? ''} already`;
    const problem = findProblem(operation, target);
    if (problem !== undefined)
      throw new Error(`${describeSnapshotSource(of)}: ${done}, but: ${problem}${undo}`);
    await markReported(connection, operation);
    console.error(`Note: ${done}${undo}`);
    return true;
  }
  return false;
}

/** The cause of a failure may have been fixed since, unless a disk was left out. */
function findProblem({ status }: Operation, target: Target): string | undefined {
  const { phase, reason, message } = status?.outcome ?? {};
  if (phase === 'Succeeded') return undefined;
  if (reason === restoreDisksMissingReason) return message;
  const progress = classifyProgress(target);
  return describeUnusableDisk(target) ?? (progress.kind === 'done' ? undefined : progress.message);
}
