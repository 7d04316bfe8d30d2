import { isApiError } from '../api/api-error.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import type { Operation, OperationStatus, OperationStatusOutcome } from '../api/generated/operation.ts';
import {
  backupRestores,
  images,
  operations,
  restorePoints,
  snapshots,
  profiles,
  storageVolumes,
} from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { usesBackupRestore, restoresVolumes } from '../api/operation.ts';
import { readyCondition, reportCondition } from '../api/report-condition.ts';
import type { Resource } from '../api/resource.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import type { ClusterReader, ClusterWriter } from '../runtime/cluster-api.ts';
import { deleteTemporaryObject } from '../runtime/delete-temporary-object.ts';
import { nameRestoreFor, planBackupRestore } from './plan-backup-restore.ts';
import { planOperation } from './plan-operation.ts';
import { nameSnapshotFor } from './plan-snapshot.ts';
import { fail, type OperationFacts, type Step, type Target, type Write } from './step.ts';

export interface OperationClients {
  /** The controller's own client, which reads, hands requests to members, and cleans up. */
  readonly own: ClusterReader & ClusterWriter;
  /** Makes all other writes, so that RBAC, restrictions and quotas apply as they do to the requester. */
  readonly requester: ClusterWriter;
}

const resources = { ...snapshotSources, Image: images, Snapshot: snapshots } as Readonly<
  Record<string, Resource<KubernetesObject>>
>;
const longestMessage = 2_000;
/** After this many writes in one call, a conflict is left to the caller's backoff. */
const maxWrites = 20;

/**
 * Makes the writes that are due, and returns the operation's next status. The caller stores that before it calls again. Each
 * write can be recognized afterwards, so a call may be repeated after a crash.
 */
export async function advanceOperation(
  clients: OperationClients,
  operation: Operation,
  nowMs: number,
  signal: AbortSignal,
): Promise<OperationStatus> {
  if (usesBackupRestore(operation.spec) || restoresVolumes(operation.spec))
    return report(operation, await advanceBackupRestore(clients.own, operation, nowMs, signal), nowMs);
  const isCleanup = operation.status?.outcome !== undefined;
  for (let writes = 1; ; writes += 1) {
    const step = planOperation(await readFacts(clients.own, operation, nowMs, signal));
    if (step === undefined || !('object' in step)) return report(operation, step, nowMs);
    // Delete the copy or Image that the operation created with the requester's permissions, because only an annotation
    // identifies it as the operation's result.
    const deletesResult = step.kind === 'delete' && step.object.kind !== snapshots.kind;
    const isOwn = step.kind === 'handOver' || ((isCleanup || step.kind === 'delete') && !deletesResult);
    try {
      await write(isOwn ? clients.own : clients.requester, step, operation.status?.requester?.name, signal);
    } catch (error) {
      if (isApiError(error, 'Conflict', 'AlreadyExists') && writes < maxWrites) continue;
      if (isCleanup) throw error;
      if (!isApiError(error, 'Forbidden', 'Invalid', 'BadRequest', 'RequestEntityTooLarge')) throw error;
      return report(operation, fail(error.status.reason ?? 'Refused', error.message), nowMs);
    }
  }
}

export function hasFinished({ status }: Operation): boolean {
  return status?.outcome !== undefined && status.phase === status.outcome.phase;
}

/** Reads from the API, because a stale cached object would repeat a step. */
async function readFacts(
  api: ClusterReader,
  operation: Operation,
  nowMs: number,
  signal: AbortSignal,
): Promise<OperationFacts<Target | undefined>> {
  const {
    metadata,
    spec: { action, of, to },
    status,
  } = operation;
  const get = async <T extends KubernetesObject>(
    resource: Resource<T>,
    name: string | undefined,
  ): Promise<T | undefined> =>
    name === undefined ? undefined : api.get(resource, { ...metadata, name }, signal);
  const [found, snapshot, result] = await Promise.all([
    get<Target>(snapshotSources[of.kind], of.name),
    get(snapshots, nameSnapshotFor(operation)),
    get<NonNullable<OperationFacts['result']>>(
      action === 'Publish' ? images : snapshotSources[of.kind],
      to?.name,
    ),
  ]);
  const isThere =
    found?.metadata.uid === status?.targetUID && found?.metadata.deletionTimestamp === undefined;
  const request = found?.status?.operation;
  // The CLI runs an operation itself if it may not read Operations. Such an operation has no resourceVersion.
  const isOther =
    request !== undefined && request.uid !== metadata.uid && metadata.resourceVersion !== undefined;
  const isOrphaned = isOther && (await get(operations, request.name))?.metadata.uid !== request.uid;
  const scope = { namespace: metadata.namespace ?? '' };
  const beside = operation.spec.withVolumes === true && {
    volumes: (await api.list(storageVolumes, scope, signal)).items,
    profiles: (await api.list(profiles, scope, signal)).items,
  };
  return { operation, target: isThere ? found : undefined, snapshot, result, isOrphaned, nowMs, ...beside };
}

/** A change is conditional on the version that was planned with. */
async function write(
  api: ClusterWriter,
  step: Write,
  requestedBy: string | undefined,
  signal: AbortSignal,
): Promise<unknown> {
  const resourceOf = ({ kind }: KubernetesObject): Resource<KubernetesObject> => resources[kind] ?? snapshots;
  const { object } = step;
  const { uid = '', resourceVersion } = object.metadata;
  switch (step.kind) {
    case 'create':
      if (step.dryRunFirst !== undefined)
        await api.create(resourceOf(step.dryRunFirst), step.dryRunFirst, signal, { isDryRun: true });
      // A misspelled field in `spec.to.patch` must not be dropped.
      return api.create(resourceOf(object), object, signal, { fieldValidation: 'Strict' });
    case 'delete':
      return deleteTemporaryObject(
        api,
        resourceOf(object),
        { name: object.metadata, uid, requestedBy },
        signal,
      );
    case 'patch': {
      const metadata = { ...(step.patch as Partial<KubernetesObject>).metadata, resourceVersion }; // a merge patch of an object
      return api.mergePatch(resourceOf(object), object.metadata, { ...step.patch, metadata }, {}, signal);
    }
    case 'handOver': {
      const patch = { metadata: { resourceVersion }, status: { operation: step.request ?? null } };
      return api.mergePatch(resourceOf(object), object.metadata, patch, { subresource: 'status' }, signal);
    }
  }
}

function report(
  { metadata, status: before }: Operation,
  step: Exclude<Step, Write> | undefined,
  nowMs: number,
): OperationStatus {
  const status: OperationStatus = { ...structuredClone(before), phase: 'Running' };
  switch (step?.kind) {
    case 'applied':
      return { ...status, applied: true };
    case 'resume':
      return { ...status, outcome: undefined, finishedAt: undefined };
    case 'end': {
      const { phase, reason, message } = step;
      return {
        ...status,
        outcome: { phase, reason, message: sanitizeAndTruncateLine(message, longestMessage) },
        finishedAt: formatTimestamp(nowMs),
      };
    }
    case 'wait': {
      const message = sanitizeAndTruncateLine(step.message, longestMessage);
      reportCondition(
        metadata,
        status,
        readyCondition,
        { status: 'False', reason: step.reason ?? 'Running', message },
        nowMs,
      );
      return { ...status, progress: message };
    }
    case undefined:
      return status.outcome === undefined ? status : reportEnd(metadata, status, status.outcome, nowMs);
  }
}

function reportEnd(
  metadata: Operation['metadata'],
  status: OperationStatus,
  { phase, ...text }: OperationStatusOutcome,
  nowMs: number,
): OperationStatus {
  const isSuccess = phase === 'Succeeded';
  reportCondition(metadata, status, readyCondition, { ...text, status: isSuccess ? 'True' : 'False' }, nowMs);
  status.conditions = status.conditions?.filter(({ type }) => type === readyCondition);
  // A failure is final, so `Stalled` is set at once, and clients such as Flux need not wait for it.
  for (const type of isSuccess ? ['Complete'] : ['Failed', 'Stalled'])
    reportCondition(metadata, status, type, { ...text, status: 'True' }, nowMs);
  return { ...status, phase, progress: undefined };
}

/**
 * Makes the next write with the controller's permissions, because the requester may not use BackupRestores. Returns the
 * status to report.
 */
async function advanceBackupRestore(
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
