import { isApiError } from '../api/api-error.ts';
import { hasFeature } from '../api/cluster/features.ts';
import type { BackupSchedule, BackupScheduleStatus } from '../api/generated/backup-schedule.ts';
import { backupSchedules as resource, clusters } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { throttle } from '../base/throttle.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import type { Random } from '../runtime/backoff.ts';
import { commit } from '../runtime/commit.ts';
import { createInformer } from '../runtime/create-informer.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import type { EventRecorder } from '../runtime/record-event.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../runtime/work-queue.ts';
import { backupHeaderFormats, type BackupHeader } from './backup-index.ts';
import { isBucket } from './backup-store.ts';
import { nameBackup } from './catalog.ts';
import { ensureMark, identifyDestination } from './destination-mark.ts';
import {
  type LockRequest,
  type LockStatus,
  lockBackups,
  requireVersionedStore,
} from './lock/lock-backups.ts';
import {
  openBackupDestination,
  openScheduleStore,
  readScheduleKeys,
  type DestinationDeps,
} from './open-backup-destination.ts';
import {
  chooseFormat,
  planSchedule,
  buildStatusAfterRun,
  buildStatusDuringRun,
  type FinishedRun,
  type ScheduleProblem,
} from './plan-schedule.ts';
import { disksPerRepository } from './restic/assign-repositories.ts';
import { runBackup } from './run-backup.ts';
import type { TakeBackupDeps } from './take-backup.ts';
import { withIdleTimeout } from './idle-timeout.ts';

export interface BackupDeps extends TakeBackupDeps, Omit<DestinationDeps, 'clusterApi'> {
  /** Selects the schedules that run here, by `spec.member`. The leader runs those without one. */
  readonly member: string | undefined;
  readonly clusterId: string;
  /** The directory that holds restic's cache. */
  readonly workDirectory: string;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly random: Random;
  readonly logger: Logger;
}

type Running = NonNullable<BackupScheduleStatus['running']>;

const fieldManager = 'muster-backup';
const longestRunMs = 7 * 24 * 3_600_000;
// Caps the wait, because the host's clock may be changed meanwhile.
const longestRestMs = 10 * 60_000;
const recheckProblemMs = 30_000;
const reportTries = 10;
const reportAgainMs = 3_000;

/** Writes the backups that are due, until the signal aborts. */
export async function reconcileBackups(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, logger } = deps;
  const informer = createInformer(resource, { clusterApi, clock, random, logger });
  const queue = createWorkQueue({
    name: resource.plural,
    workers: 4,
    // A tenant can prolong the backups of its namespace, so schedules for other namespaces get spare workers.
    spareWorkers: 4,
    namespaceOf: (name) => informer.get(name)?.spec.namespaces?.toSorted().join() ?? '',
    deadlineMs: longestRunMs,
    clock,
    random,
    logger,
    handle: (name, until) => reconcile(deps, name, until),
  });
  informer.start(signal);
  ownKeys(informer, hasSpecChanged).feed(queue, signal);
  await queue.run(signal);
}

async function reconcile(
  deps: BackupDeps,
  name: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, clock } = deps;
  // Reads from the API, because a stale cache could start the same backup twice.
  const stored = await clusterApi.get(resource, { name }, signal);
  if (stored === undefined || stored.spec.member !== deps.member) return undefined;
  const problem = await findProblem(deps, stored, signal);
  const marked = problem === undefined && { markedDestination: identifyDestination(stored) };
  const checked = { ...stored, status: { ...stored.status, ...marked } };
  const status = {
    ...planSchedule(checked, nameBackup(name, clock.now()), clock.now(), problem),
    format: chooseFormat(stored),
  };
  await commit(clusterApi, { resource, stored, draft: { ...stored, status }, fieldManager }, signal);
  const { running, nextRunAt } = status;
  if (running === undefined) {
    const restMs = problem === undefined ? longestRestMs : recheckProblemMs;
    return {
      recheckMs: nextRunAt === undefined ? restMs : Math.min(Date.parse(nextRunAt) - clock.now(), restMs),
    };
  }
  const outcome = await run(deps, { ...stored, status }, running, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    return { failure: sanitizeAndTruncateLine(describeError(error), 1_000) };
  });
  await report(
    deps,
    name,
    (current) => buildStatusAfterRun(current, running, outcome, clock.now()),
    running,
    signal,
  );
  return { recheckMs: 0 };
}

/** Finds what would fail the next run or a restore, so that the schedule shows it long before. */
async function findProblem(
  deps: BackupDeps,
  schedule: BackupSchedule,
  signal: AbortSignal,
): Promise<ScheduleProblem | undefined> {
  const checks = {
    // A directory is looked at only while it is new, so that a disk that sleeps between runs is not woken.
    DestinationMissing: async () =>
      isBucket(schedule.spec.to) ||
      schedule.status?.markedDestination === identifyDestination(schedule) ||
      ensureMark(schedule, await openScheduleStore(deps, schedule, signal), signal),
    KeyMissing: () => readScheduleKeys(deps, schedule, signal),
  };
  for (const [reason, check] of Object.entries(checks)) {
    try {
      await check();
    } catch (error) {
      signal.throwIfAborted();
      if (isApiError(error)) throw error;
      return { reason, message: sanitizeAndTruncateLine(describeError(error), 1_000) };
    }
  }
  return undefined;
}

async function run(
  deps: BackupDeps,
  stored: BackupSchedule,
  running: Running,
  signal: AbortSignal,
): Promise<FinishedRun> {
  const { clusterId, clock, events, workDirectory } = deps;
  const {
    metadata: { name },
    spec,
    status,
  } = stored;
  const place = { ...(await openBackupDestination(deps, stored, signal)), workDirectory };
  await ensureMark(stored, place.backupStore, signal);
  const label: BackupHeader = {
    format: backupHeaderFormats[status?.format ?? 'Full'],
    id: running.id,
    clusterId,
    schedule: name,
    state: 'Unfinished' as const,
    // The start time includes milliseconds, because backups are ordered by it.
    startedAt: new Date(clock.now()).toISOString(),
    isEncrypted: place.key !== undefined,
    isSelective: (spec.namespaces ?? spec.selector) === undefined ? undefined : true,
  };
  // A report without `items` keeps the last ones.
  const notify = (
    message: string,
    items?: Running['items'],
    byteProgress?: Running['byteProgress'],
  ): Promise<void> =>
    report(
      deps,
      name,
      (current) =>
        buildStatusDuringRun(
          current,
          { ...running, message, byteProgress, items: items ?? current.status?.running?.items },
          clock.now(),
        ),
      running,
      signal,
    );
  let damage: string | undefined;
  const warn = (reason: string, message: string): void => {
    if (reason === 'RepositoryDamaged') damage = message;
    events.record(stored, 'Warning', reason, message);
  };
  const cluster = await deps.clusterApi.get(clusters, { name: clusterName }, signal);
  const sharesImages = hasFeature(cluster?.status, 'changeTracking');
  const spread = hasFeature(cluster?.status, 'severalRepositories') && { disksPerRepository };
  const backUp = () =>
    runBackup(deps, { place, spec, label, report: notify, warn, sharesImages, ...spread }, signal);
  const { lockDays } = spec;
  if (lockDays === undefined) return backUp();
  const { backupStore, key, versionList: previous } = place;
  await requireVersionedStore(backupStore).requireObjectLock(signal);
  const taken = await backUp();
  const order = {
    backupStore,
    label: taken.label,
    lockDays,
    retention: spec,
    key,
    previous,
    report: notify,
  };
  const lock = await tryLocking(deps, order, signal);
  const finding = (lock instanceof Error ? undefined : lock.warning) ?? damage;
  const tampering = finding && sanitizeAndTruncateLine(finding, 1_000);
  if (tampering !== undefined) warn('BackupsTampered', tampering);
  return {
    ...taken,
    lock: lock instanceof Error ? lock : { ...lock, to: spec.to },
    tampering,
    warning: tampering ?? taken.warning,
  };
}

async function tryLocking(
  { clock }: BackupDeps,
  order: Omit<LockRequest, 'nowMs'>,
  parent: AbortSignal,
): Promise<Error | LockStatus> {
  const notify = throttle(clock, reportAgainMs, order.report);
  const lock = async (moved: () => void, signal: AbortSignal): Promise<LockStatus> => {
    const nowMs = await requireVersionedStore(order.backupStore).requireObjectLock(signal);
    return lockBackups({ ...order, nowMs, report: (message) => notify(message).then(moved) }, signal);
  };
  return withIdleTimeout(clock, lock, parent).catch((error: unknown) => {
    parent.throwIfAborted();
    return new Error(sanitizeAndTruncateLine(describeError(error), 500));
  });
}

/** Retries, so that an election does not lose hours of work. Throws once the schedule no longer lists this run as running. */
async function report(
  { clusterApi, clock, events }: BackupDeps,
  name: string,
  change: (current: BackupSchedule) => BackupScheduleStatus,
  { id }: Running,
  signal: AbortSignal,
): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      const stored = await clusterApi.get(resource, { name }, signal);
      if (stored?.status?.running?.id !== id)
        throw new Error(`schedule ${name} was deleted, or assigned to another member`);
      const status = change(stored);
      await commit(clusterApi, { resource, stored, draft: { ...stored, status }, fieldManager }, signal);
      if (status.lastRun?.id !== id) return;
      const { state, message } = status.lastRun;
      events.record(
        stored,
        state === 'Complete' ? 'Normal' : 'Warning',
        `Backup${state}`,
        `${id}: ${message}`,
      );
      return;
    } catch (error) {
      if (!isApiError(error) || tries === reportTries) throw error;
      await clock.sleep(reportAgainMs, signal);
    }
  }
}
