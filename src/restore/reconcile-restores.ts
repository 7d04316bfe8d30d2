import { secrets } from '../api/builtin.ts';
import {
  isIncompleteReason,
  isRestoreFinished,
  restoreDisksMissingReason,
  restoreNotStartedReason,
} from '../api/cluster/backup.ts';
import { setCondition } from '../api/conditions.ts';
import type {
  BackupRestore,
  BackupRestoreStatus,
  BackupRestoreUser,
} from '../api/generated/backup-restore.ts';
import { backupRestores as resource, backupSchedules, members } from '../api/generated/resources.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { mastersGroup, systemNamespace } from '../api/names.ts';
import { readyCondition } from '../api/report-condition.ts';
import { describeError } from '../base/describe-error.ts';
import { oneAtATime } from '../base/keyed-mutex.ts';
import type { Logger } from '../base/logger.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import type { Random } from '../runtime/backoff.ts';
import { commit } from '../runtime/commit.ts';
import { createClusterApi } from '../runtime/create-cluster-api.ts';
import { createInformer } from '../runtime/create-informer.ts';
import type { Informer } from '../runtime/informer.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import { createWorkQueue, type WorkResult } from '../runtime/work-queue.ts';
import { maxRestoreDurationMs } from './apply/claim-instances.ts';
import { namePlanSecret } from './apply/saved-plan.ts';
import { finishSwaps } from './apply/swap-disks.ts';
import { findConflicts } from './plan/plan-refill.ts';
import type { RestoreJob } from './restore-job.ts';
import { resumeRestore, runRestore, type RestoreOutcome, type RunDeps } from './run-restore.ts';
import { nameContentsSecret } from './sources/read-contents.ts';
import { undoRefill, undoRestore } from './undo-restore.ts';

export interface RestoreDeps extends RunDeps {
  /** Authenticates as a controller. */
  readonly endpoint: ApiEndpoint;
  readonly endpointAs: (user: BackupRestoreUser) => ApiEndpoint;
  /** Selects the restores that run here, by `spec.member` of their schedule. The leader runs the others. */
  readonly member: string | undefined;
  readonly random: Random;
  readonly logger: Logger;
}

type WorkerDeps = Pick<RestoreJob, 'whileIdle'> &
  RestoreDeps & { readonly informer: Informer<BackupRestore> };

const fieldManager = 'muster-restore';
const maxAttempts = 3;
const recheckMs = 5_000;

/** Carries out the BackupRestores, until the signal aborts. */
export async function reconcileRestores(deps: RestoreDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, logger } = deps;
  const informer = createInformer(resource, { clusterApi, clock, random, logger });
  const queue = createWorkQueue({
    name: 'restores',
    workers: 8,
    spareWorkers: 8,
    namespaceOf: (name) => findShare(informer.get(name)),
    deadlineMs: maxRestoreDurationMs,
    clock,
    random,
    logger,
    handle: (name, until, whileIdle) => reconcile({ ...deps, whileIdle, informer }, name, until),
  });
  informer.start(signal);
  ownKeys(informer).feed(queue, signal);
  await queue.run(signal);
}

/**
 * Returns the namespace whose share of the workers a restore uses. Administrators have a separate share, so that they
 * do not wait behind the tenant whose disks they restore.
 */
function findShare(restore: BackupRestore | undefined): string {
  const { of, to, user } = restore?.spec ?? {};
  const isTenant = user !== undefined && !user.groups.includes(mastersGroup);
  return isTenant ? (to?.namespace ?? of?.namespace ?? '') : '';
}

async function reconcile(
  deps: WorkerDeps,
  name: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, memberName } = deps;
  // Read from the API, because with a stale cache an attempt could begin twice.
  const stored = await clusterApi.get(resource, { name }, signal);
  const { of, schedule } = stored?.spec ?? {};
  if (stored === undefined || isRestoreFinished(stored)) return undefined;
  const reader =
    schedule === undefined
      ? undefined
      : (await clusterApi.get(backupSchedules, { name: schedule }, signal))?.spec.member;
  const found = reader === undefined ? undefined : await clusterApi.get(members, { name: reader }, signal);
  // The leader ends the restores of a member that is gone.
  const isOrphan = reader !== undefined && (found === undefined || isMemberOffline(found));
  if ((isOrphan ? undefined : reader) !== deps.member) return { recheckMs };
  // Wait until the cache has this restore, or `watch` would mistake a deleted restore of the same name for this one.
  if (deps.informer.get(name)?.metadata.uid !== stored.metadata.uid) return { recheckMs };
  const attempts = (stored.status?.attempts ?? 0) + 1;
  // A refill, which restores the disks of existing objects, sets its own phase once it is accepted.
  const phase = of === undefined ? stored.status?.phase : 'Running';
  const draft = { ...stored, status: { ...stored.status, phase, member: memberName, attempts } };
  const claimed = await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
  const offline = `member ${reader ?? ''}, which reads the backups of ${schedule ?? ''}, is offline`;
  const interrupted = { reason: 'Interrupted', message: `it was interrupted ${maxAttempts} times` };
  // A refill resumes where it was interrupted, so its attempts are not limited.
  const isExhausted = of !== undefined && attempts > maxAttempts;
  const refusal = isOrphan ? { reason: 'MemberOffline', message: offline } : isExhausted && interrupted;
  await attempt(deps, claimed, refusal === false ? undefined : { phase: 'Failed', ...refusal }, signal);
  return undefined;
}

async function attempt(
  deps: WorkerDeps,
  restore: BackupRestore,
  refusal: RestoreOutcome | undefined,
  until: AbortSignal,
): Promise<void> {
  using stack = new DisposableStack();
  const lost = stack.adopt(new AbortController(), (one) => one.abort());
  const deleted = new AbortController();
  const lasting = AbortSignal.any([until, lost.signal]);
  stack.defer(watch(deps.informer, restore, { lost, deleted }));
  const { clusterApi } = deps;
  const { of, to } = restore.spec;
  const requester = restore.status?.requester ?? { name: 'system:anonymous', groups: [] };
  // A refill runs with the member's own permissions. Admission has checked that its creator may change the status of
  // every disk.
  const endpoint = of === undefined ? deps.endpoint : deps.endpointAs(requester);
  const user = { endpoint, clusterApi: stack.use(createClusterApi(endpoint)) };
  // The disks that an undo deletes skip the trash. Unlike an imported disk, they have never been in use.
  const own = {
    clock: deps.clock,
    clusterApi,
    endpoint: deps.endpoint,
    requestedBy: of && requester.name,
    purges: true,
  } as const;
  // The reports of concurrent disks would conflict.
  const serially = oneAtATime();
  const buildJob = (signal: AbortSignal): RestoreJob => {
    const common = { namespace: to?.namespace ?? of?.namespace ?? systemNamespace, signal, lasting };
    return {
      restore,
      whileIdle: deps.whileIdle,
      user: { ...user, ...common },
      own: { ...own, ...common },
      async report(message, status, reporting = signal) {
        const reason = status?.phase ?? 'Running';
        await serially(() => writeStatus(deps, restore, { ...status }, { reason, message }, reporting));
      },
    };
  };
  const progress = { isCommitted: restore.status?.committed === true, unswapped: [] as readonly string[] };
  const describeLateFailure = (cause: string): RestoreOutcome =>
    progress.unswapped.length === 0
      ? describeNotStarted(cause)
      : { phase: 'Failed', reason: restoreDisksMissingReason, message: progress.unswapped.join('; ') };
  /** Undoes the restore. Returns false if it is too late for that. */
  const undo = async (message: string): Promise<boolean> => {
    const said = { reason: 'Undoing', message: `undoing its changes: ${message}` };
    const { status } = await serially(() => writeStatus(deps, restore, { upload: undefined }, said, lasting));
    if (status?.committed === true) {
      progress.isCommitted = true;
      progress.unswapped = await finishSwaps(buildJob(lasting), status.restored ?? []);
      return false;
    }
    if (status?.items !== undefined) await undoRefill(buildJob(lasting), status.items, message);
    if (status?.restored === undefined) return true;
    await undoRestore(buildJob(lasting), status.restored);
    const cleared = { restored: undefined, notes: undefined, progress: undefined };
    await writeStatus(deps, restore, cleared, said, lasting);
    return true;
  };
  let outcome = refusal;
  try {
    const resumed = progress.isCommitted ? await resumeRestore(buildJob(lasting)) : undefined;
    if (resumed !== undefined) outcome = resumed;
    else if (restore.status?.restored !== undefined && !(await undo('an attempt was interrupted')))
      outcome = describeLateFailure('the restore was interrupted');
    outcome ??= await runRestore(deps, buildJob(AbortSignal.any([lasting, deleted.signal])));
    lasting.throwIfAborted();
    const cause = deleted.signal.aborted ? describeError(deleted.signal.reason) : outcome.message;
    const isKept = outcome.reason === restoreNotStartedReason || isIncompleteReason(outcome.reason);
    if (outcome.phase !== 'Succeeded' && !isKept) {
      if (!(await undo(cause))) outcome = describeLateFailure(outcome.message);
      else if (deleted.signal.aborted) outcome = { phase: 'Cancelled', reason: 'Cancelled', message: cause };
    }
  } catch (error) {
    lasting.throwIfAborted();
    // A refill has overwritten nothing, so its undo is simply tried again. So is the rest of a swap.
    if (of === undefined || progress.isCommitted) throw error;
    const message = `${outcome?.message ?? 'it was interrupted'}; it could not be undone, and keeps its instances stopped until you delete it; status.restored lists what to check: ${describeError(error)}`;
    outcome = { phase: 'Failed', reason: 'UndoFailed', message };
  }
  const last = outcome;
  await serially(() => writeStatus(deps, restore, { phase: last.phase }, last, lasting));
  // If this deletion fails, the Secrets are garbage-collected later through their owner reference.
  for (const name of [nameContentsSecret(restore), namePlanSecret(restore)])
    await clusterApi.delete(secrets, name, {}, until);
}

function describeNotStarted(cause: string): RestoreOutcome {
  const message = `all disks are restored, but some instances may still be stopped, outside their set, or without their restored settings: ${cause}`;
  return { phase: 'Failed', reason: restoreNotStartedReason, message };
}

/** Notices a cancellation, and another member that has taken over. Returns the function that ends the watch. */
function watch(
  informer: Informer<BackupRestore>,
  claimed: BackupRestore,
  { lost, deleted }: Readonly<Record<'deleted' | 'lost', AbortController>>,
): () => void {
  const check = (): void => {
    const seen = informer.get(claimed.metadata.name);
    // The cache may not show this attempt yet, so only a higher attempt count indicates a takeover.
    if (seen === undefined || (seen.status?.attempts ?? 0) > (claimed.status?.attempts ?? 0))
      lost.abort(new Error('another member has taken over the restore'));
    if ((seen?.metadata.deletionTimestamp ?? claimed.metadata.deletionTimestamp) !== undefined)
      deleted.abort(new Error('the BackupRestore was deleted'));
    const { newer } = findConflicts(claimed, informer.list());
    if (newer !== undefined) deleted.abort(new Error(`superseded by BackupRestore ${newer.metadata.name}`));
  };
  check();
  return informer.subscribe(check);
}

async function writeStatus(
  { clusterApi, clock }: RestoreDeps,
  claimed: BackupRestore,
  fields: BackupRestoreStatus,
  { reason, message }: Pick<RestoreOutcome, 'message' | 'reason'>,
  signal: AbortSignal,
): Promise<BackupRestore> {
  return retryOnConflict(async () => {
    const stored = await retryDuringElection(() => clusterApi.get(resource, claimed.metadata, signal));
    if (
      stored === undefined ||
      stored.metadata.uid !== claimed.metadata.uid ||
      stored.status?.attempts !== claimed.status?.attempts
    )
      throw new Error('another member has taken over the restore');
    const status = {
      ...structuredClone(stored.status),
      reading: undefined,
      byteProgress: undefined,
      ...fields,
    };
    const observedGeneration = stored.metadata.generation;
    const text = { reason, message: sanitizeAndTruncateLine(message, 2_000), observedGeneration };
    const isSuccess = fields.phase === 'Succeeded';
    setCondition(
      status,
      { type: readyCondition, status: isSuccess ? 'True' : 'False', ...text },
      clock.now(),
    );
    if (isRestoreFinished({ ...stored, status }))
      setCondition(status, { type: isSuccess ? 'Complete' : 'Failed', status: 'True', ...text }, clock.now());
    const draft = { ...stored, status };
    return retryDuringElection(() => commit(clusterApi, { resource, stored, draft, fieldManager }, signal));
  });
}
