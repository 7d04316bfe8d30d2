import { isApiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { isRestoreFinished, restoreNotStartedReason } from '../../api/cluster/backup.ts';
import { setCondition } from '../../api/conditions.ts';
import type {
  BackupRestore,
  BackupRestoreOf,
  BackupRestoreStatus,
  BackupRestoreUser,
} from '../../api/generated/backup-restore.ts';
import { backupRestores as resource, backupSchedules, members } from '../../api/generated/resources.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import { mastersGroup } from '../../api/names.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { briefLine } from '../../base/plain-line.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import type { Random } from '../../runtime/backoff.ts';
import { pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { longestRunMs } from './claim-instances.ts';
import { nameContentsSecret } from './read-contents.ts';
import type { Job } from './restore-job.ts';
import { runRestore, type Outcome, type RunDeps } from './run-restore.ts';
import { undoRestore } from './undo-restore.ts';

export interface RestoreDeps extends RunDeps {
  readonly clusterApi: ClusterApi;
  /** Authenticates as a controller. */
  readonly endpoint: ApiEndpoint;
  readonly endpointAs: (user: BackupRestoreUser) => ApiEndpoint;
  /** Selects the restores that run here, by `spec.member` of their schedule. The leader runs the others. */
  readonly member: string | undefined;
  readonly memberName: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

type WorkerDeps = Pick<Job, 'whileIdle'> & RestoreDeps;

const fieldManager = 'muster-restore';
const maxAttempts = 3;
const rewatchMs = 500;
const recheckMs = 5_000;
const cancelled = {
  phase: 'Cancelled',
  reason: 'Cancelled',
  message: 'the BackupRestore was deleted',
} as const;

/** Carries out the BackupRestores that have `spec.of`, until the signal aborts. */
export async function reconcileRestores(deps: RestoreDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, logger } = deps;
  const informer = createInformer(resource, { clusterApi, clock, random, logger });
  const queue = createWorkQueue({
    name: 'restores',
    workers: 8,
    spareWorkers: 8,
    namespaceOf: (name) => findShare(informer.get(name)),
    deadlineMs: longestRunMs,
    clock,
    random,
    logger,
    handle: (name, until, whileIdle) => reconcile({ ...deps, whileIdle }, name, until),
  });
  informer.start(signal);
  ownKeys(informer).feed(queue, signal);
  await queue.run(signal);
}

/** Administrators have a share of their own, so that they do not wait behind the tenant whose disks they restore. */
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
  // Not from the cache: an attempt must not begin twice.
  const stored = await clusterApi.get(resource, { name }, signal);
  const { of, schedule } = stored?.spec ?? {};
  if (stored === undefined || of === undefined || isRestoreFinished(stored)) return undefined;
  const reader =
    schedule === undefined
      ? undefined
      : (await clusterApi.get(backupSchedules, { name: schedule }, signal))?.spec.member;
  const found = reader === undefined ? undefined : await clusterApi.get(members, { name: reader }, signal);
  // The leader ends the restores of a member that is gone.
  const isOrphan = reader !== undefined && (found === undefined || isUnheard(found));
  if ((isOrphan ? undefined : reader) !== deps.member) return { recheckMs };
  const attempts = (stored.status?.attempts ?? 0) + 1;
  const draft = {
    ...stored,
    status: { ...stored.status, phase: 'Running' as const, member: memberName, attempts },
  };
  const claimed = await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
  const refusal = isOrphan
    ? {
        reason: 'MemberOffline',
        message: `member ${reader}, which reads the backups of ${schedule ?? ''}, is offline`,
      }
    : attempts > maxAttempts && {
        reason: 'Interrupted',
        message: `it was interrupted ${maxAttempts} times`,
      };
  await attempt(deps, claimed, of, refusal === false ? undefined : { phase: 'Failed', ...refusal }, signal);
  return undefined;
}

async function attempt(
  deps: WorkerDeps,
  restore: BackupRestore,
  of: BackupRestoreOf,
  refusal: Outcome | undefined,
  until: AbortSignal,
): Promise<void> {
  using stack = new DisposableStack();
  const [lost, deleted] = [stack.adopt(new AbortController(), (one) => one.abort()), new AbortController()];
  const lasting = AbortSignal.any([until, lost.signal]);
  if (restore.metadata.deletionTimestamp !== undefined) deleted.abort();
  void watch(deps, restore, { lost, deleted }, lasting);
  const endpoint = deps.endpointAs(restore.status?.requester ?? { name: 'system:anonymous', groups: [] });
  const user = { endpoint, clusterApi: stack.use(createClusterApi(endpoint)) };
  const buildJob = (signal: AbortSignal): Job => {
    const common = { namespace: restore.spec.to?.namespace ?? of.namespace, signal, lasting };
    return {
      restore,
      whileIdle: deps.whileIdle,
      user: { ...user, ...common },
      own: {
        clusterApi: deps.clusterApi,
        endpoint: deps.endpoint,
        requestedBy: restore.status?.requester?.name,
        ...common,
      },
      async report(message, status) {
        await writeStatus(deps, restore, { ...status }, { reason: 'Running', message }, signal);
      },
    };
  };
  /** Undoes the restore. Returns false if it is too late for that. */
  const undo = async (message: string): Promise<boolean> => {
    const { status } = await writeStatus(
      deps,
      restore,
      { upload: undefined },
      { reason: 'Undoing', message },
      lasting,
    );
    if (status?.committed === true) return false;
    if (status?.restored === undefined) return true;
    await undoRestore(buildJob(lasting), status.restored);
    await writeStatus(
      deps,
      restore,
      { restored: undefined, notes: undefined, progress: undefined },
      undefined,
      lasting,
    );
    return true;
  };
  let outcome = refusal;
  try {
    if (restore.status?.restored !== undefined && !(await undo('undoing an interrupted attempt')))
      outcome = describeNotStarted('the restore was interrupted');
    outcome ??= await runRestore(deps, buildJob(AbortSignal.any([lasting, deleted.signal])), of);
    lasting.throwIfAborted();
    if (outcome.phase !== 'Succeeded' && outcome.reason !== restoreNotStartedReason) {
      if (!(await undo(`undoing its changes: ${outcome.message}`)))
        outcome = describeNotStarted(outcome.message);
      else if (deleted.signal.aborted) outcome = cancelled;
    }
  } catch (error) {
    lasting.throwIfAborted();
    const message = `${outcome?.message ?? 'it was interrupted'}; it could not be undone, and keeps its instances stopped until you delete it; status.restored lists what to check: ${describeError(error)}`;
    outcome = { phase: 'Failed', reason: 'UndoFailed', message };
  }
  await writeStatus(deps, restore, { phase: outcome.phase }, outcome, lasting);
  // If this deletion fails, the Secret is garbage-collected later through its owner reference.
  await deps.clusterApi.delete(secrets, nameContentsSecret(restore), {}, until);
}

function describeNotStarted(cause: string): Outcome {
  const message = `all disks are restored, but some instances may still be stopped, or outside their set: ${cause}`;
  return { phase: 'Failed', reason: restoreNotStartedReason, message };
}

function isSameAttempt(claimed: BackupRestore, seen: BackupRestore | undefined): seen is BackupRestore {
  return (
    seen !== undefined &&
    seen.metadata.uid === claimed.metadata.uid &&
    seen.status?.attempts === claimed.status?.attempts
  );
}

/** Notices a cancellation, and another member that has taken over. */
async function watch(
  { clusterApi, clock }: RestoreDeps,
  claimed: BackupRestore,
  { lost, deleted }: Readonly<Record<'deleted' | 'lost', AbortController>>,
  signal: AbortSignal,
): Promise<void> {
  const evaluate = (seen: BackupRestore | undefined): undefined => {
    if (!isSameAttempt(claimed, seen)) lost.abort(new Error('another member has taken over the restore'));
    else if (seen.metadata.deletionTimestamp !== undefined) deleted.abort(new Error(cancelled.message));
  };
  // A failed watch begins again. If the API stays unreachable, the restore's own requests fail.
  do
    await watchUntil({ clusterApi, clock, signal }, resource, claimed.metadata, evaluate).catch(
      () => undefined,
    );
  while (await pause(clock, rewatchMs, signal));
}

async function writeStatus(
  { clusterApi, clock }: RestoreDeps,
  claimed: BackupRestore,
  fields: BackupRestoreStatus,
  said: Pick<Outcome, 'message' | 'reason'> | undefined,
  signal: AbortSignal,
): Promise<BackupRestore> {
  for (;;) {
    const stored = await outlastElection(() => clusterApi.get(resource, claimed.metadata, signal));
    if (!isSameAttempt(claimed, stored)) throw new Error('another member has taken over the restore');
    const status = { ...structuredClone(stored.status), ...fields };
    const text = said && { reason: said.reason, message: briefLine(said.message, 2_000) };
    const isSuccess = fields.phase === 'Succeeded';
    if (text)
      setCondition(
        status,
        { type: readyCondition, status: isSuccess ? 'True' : 'False', ...text },
        clock.now(),
      );
    if (text && fields.phase)
      setCondition(status, { type: isSuccess ? 'Complete' : 'Failed', status: 'True', ...text }, clock.now());
    try {
      return await outlastElection(() =>
        commit(clusterApi, { resource, stored, draft: { ...stored, status }, fieldManager }, signal),
      );
    } catch (error) {
      if (!isApiError(error, 'Conflict')) throw error;
    }
  }
}
