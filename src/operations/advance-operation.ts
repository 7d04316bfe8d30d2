import { isApiError } from '../api/api-error.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import type { Operation, OperationStatus, OperationStatusOutcome } from '../api/generated/operation.ts';
import { backupRestores, images, restorePoints, snapshots } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { usesBackupRestore, restoresVolumes } from '../api/operation.ts';
import { readyCondition, reportCondition } from '../api/report-condition.ts';
import type { Resource } from '../api/resource.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import type { ClusterReader, ClusterWriter } from '../runtime/cluster-api.ts';
import { deleteTemporaryObject } from '../runtime/delete-temporary-object.ts';
import { nameRestoreFor, planBackupRestore } from './plan-backup-restore.ts';
import { isCleanupLate, planOperation } from './plan-operation.ts';
import { readFacts } from './read-facts.ts';
import { fail, type Step, type Write } from './step.ts';
import { findByteProgress } from '../api/byte-progress.ts';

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
    const facts = await readFacts(clients.own, operation, nowMs, signal);
    const step = planOperation(facts);
    if (step?.kind === 'wait') {
      const bytes = findByteProgress(facts.result) ?? findByteProgress(facts.target);
      return report(operation, { ...step, bytes }, nowMs);
    }
    if (step === undefined || !('object' in step)) return report(operation, step, nowMs);
    const api = isOwnWrite(step, isCleanup) ? clients.own : clients.requester;
    try {
      await write(api, step, operation.status?.requester?.name, signal);
    } catch (error) {
      if (isApiError(error, 'Conflict', 'AlreadyExists') && writes < maxWrites) continue;
      if (!isApiError(error, 'Forbidden', 'Invalid', 'BadRequest', 'RequestEntityTooLarge')) throw error;
      if (isCleanup && !isCleanupLate(operation, nowMs)) throw error;
      if (isCleanup) return report(withCleanupFailure(operation, error.message), undefined, nowMs);
      return report(operation, fail(error.status.reason ?? 'Refused', error.message), nowMs);
    }
  }
}

function isOwnWrite(step: Write, isCleanup: boolean): boolean {
  if (step.kind === 'patch' && step.by !== undefined) return step.by === 'own';
  // Delete the copy or Image that the operation created with the requester's permissions, because only an annotation
  // identifies it as the operation's result.
  if (step.kind === 'delete') return step.object.kind === snapshots.kind;
  return step.kind === 'handOver' || isCleanup;
}

function withCleanupFailure(operation: Operation, cause: string): Operation {
  const { status } = operation;
  if (status?.outcome === undefined) return operation;
  const text = [status.outcome.message, `its cleanup was refused: ${cause}`].filter(Boolean).join('; ');
  const outcome = { ...status.outcome, message: sanitizeAndTruncateLine(text, longestMessage) };
  return { ...operation, status: { ...status, outcome } };
}

export function hasFinished({ status }: Operation): boolean {
  return status?.outcome !== undefined && status.phase === status.outcome.phase;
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
    case 'withdraw':
      return api.delete(
        resourceOf(object),
        object.metadata,
        { uid, resourceVersion: resourceVersion ?? '', requestedBy },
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
  delete status.byteProgress;
  switch (step?.kind) {
    case 'applied':
      return { ...status, applied: true };
    case 'remember':
      return { ...status, formerRoot: step.formerRoot };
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
      return { ...status, progress: message, ...(step.bytes && { byteProgress: step.bytes }) };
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
