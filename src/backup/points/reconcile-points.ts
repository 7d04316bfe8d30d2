import { buffer } from 'node:stream/consumers';
import { namespaces } from '../../api/builtin.ts';
import { findCondition } from '../../api/conditions.ts';
import { summarizeRestorePoint, inheritBackupsAnnotation } from '../../api/cluster/restore-point.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules, restorePoints } from '../../api/generated/resources.ts';
import type { RestorePoint } from '../../api/generated/restore-point.ts';
import { readyCondition, reportCondition } from '../../api/report-condition.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { listOpeningPaths } from '../backup-directory.ts';
import { isBucket } from '../backup-store.ts';
import { listBackups } from '../catalog.ts';
import { WrongKeyError } from '../encryption.ts';
import { createMissingPathFinder } from '../missing-paths.ts';
import {
  openBackupDestination,
  openBackupAtDestination,
  readLockedList,
} from '../open-backup-destination.ts';
import type { OpenedBackup } from '../open-backup.ts';
import type { BackupDeps } from '../reconcile-backups.ts';
import { describeDestination, type Listing } from './describe-destination.ts';
import { buildRestorePoints, groupItems, isRestorePointGranted, type NamespaceUids } from './plan-points.ts';

export interface PointDeps extends BackupDeps {
  /** Returns the namespaces in a backup's store. */
  readonly readNamespaces: (store: Buffer) => NamespaceUids;
}

/**
 * The backups of a schedule for which this process has created RestorePoints. Users cannot delete RestorePoints, so these
 * backups need not be read again.
 */
interface Published {
  readonly version: string;
  /** The paths that each needs, by its ID. */
  readonly needs: Map<string, readonly string[]>;
}

const deadlineMs = 30 * 60_000;
/** How often a destination is listed again, to find backups that were added or removed by hand. */
const recheckMs = 60 * 60_000;
/** Unlike a bucket, a directory is not billed by the request. */
const directoryRecheckMs = 5 * 60_000;
const retryMs = 5 * 60_000;
/** How often a directory is listed while its newest backup is missing. */
const remountMs = 15_000;

/** Keeps the RestorePoints of this member's schedules equal to the backups at their destinations, until the signal aborts. */
export async function reconcilePoints(deps: PointDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, logger } = deps;
  const published = new Map<string, Published>();
  const informer = createInformer(backupSchedules, { clusterApi, clock, random, logger });
  const queue = createWorkQueue({
    name: restorePoints.plural,
    workers: 2,
    deadlineMs,
    clock,
    random,
    logger,
    handle: (name, until) => raceWithAbort(reconcile(deps, published, name, until), until),
  });
  informer.start(signal);
  const matters = createChangePredicate((one: BackupSchedule) => [describeVersion(one), one.status?.lastRun]);
  ownKeys(informer, matters).feed(queue, signal);
  await queue.run(signal);
}

function describeVersion(schedule: BackupSchedule): string {
  const {
    metadata: { uid, annotations },
    spec,
  } = schedule;
  return JSON.stringify([
    lacksKey(schedule),
    uid,
    spec.to,
    spec.member,
    spec.keySecretName,
    annotations?.[inheritBackupsAnnotation],
  ]);
}

function lacksKey({ status }: BackupSchedule): boolean {
  return findCondition(status, readyCondition)?.reason === 'KeyMissing';
}

async function reconcile(
  deps: PointDeps,
  published: Map<string, Published>,
  name: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, events } = deps;
  const schedule = await clusterApi.get(backupSchedules, { name }, signal);
  const known = published.get(name);
  published.delete(name);
  if (schedule !== undefined && schedule.spec.member !== deps.member) return undefined;
  const { items } = await clusterApi.list(restorePoints, { fieldSelector: `spec.schedule=${name}` }, signal);
  // Delete revoked RestorePoints first, so that this works even if the destination cannot be reached.
  const granted = await retain(
    deps,
    items,
    (one) => isRestorePointGranted(schedule, one) && !(schedule && lacksKey(schedule)),
    signal,
  );
  if (schedule === undefined) return undefined;
  const version = describeVersion(schedule);
  const needs = known?.version === version ? known.needs : new Map<string, readonly string[]>();
  published.set(name, { version, needs });
  const result = await publishAll(deps, schedule, granted, needs, signal).catch(describeError);
  signal.throwIfAborted();
  await reportDestination(deps, schedule, result, signal);
  const failure = typeof result === 'string' ? result : result.failures[0];
  const isDirectory = !isBucket(schedule.spec.to);
  const { id } = schedule.status?.lastComplete ?? {};
  const isAway = isDirectory && id !== undefined && (typeof result === 'string' || !result.ids.has(id));
  if (failure === undefined)
    return { recheckMs: isAway ? remountMs : isDirectory ? directoryRecheckMs : recheckMs };
  // No Event is recorded before the schedule's first run, because the destination need not exist yet.
  if (schedule.status?.lastRun !== undefined)
    events.record(
      schedule,
      'Warning',
      'ListingFailed',
      sanitizeAndTruncateLine(`cannot update the restore points: ${failure}`, 1_000),
    );
  return { recheckMs: isAway ? remountMs : retryMs };
}

async function reportDestination(
  { clock, clusterApi }: PointDeps,
  schedule: BackupSchedule,
  listing: Listing | string,
  signal: AbortSignal,
): Promise<void> {
  const destination = describeDestination(schedule, listing, clock.now());
  const { destination: former, unencryptedUntil, running } = schedule.status ?? {};
  // A run that began before the schedule got its key still adds an unencrypted backup.
  const isAllEncrypted = typeof listing !== 'string' && listing.isAllEncrypted && running === undefined;
  const status = mergeDiff(
    { destination: former, unencryptedUntil },
    { destination, unencryptedUntil: isAllEncrypted ? undefined : unencryptedUntil },
  );
  if (status === undefined) return;
  // The write is not conditional, because a run rewrites the status often. The end of a run starts another listing.
  await clusterApi.mergePatch(
    backupSchedules,
    schedule.metadata,
    { status },
    { subresource: 'status' },
    signal,
  );
}

/** Returns what is listed, and the failures. A backup that cannot be read does not hold up the others. */
async function publishAll(
  deps: PointDeps,
  schedule: BackupSchedule,
  existing: readonly RestorePoint[],
  done: Published['needs'],
  signal: AbortSignal,
): Promise<Listing & { readonly failures: readonly string[] }> {
  const place = await openBackupDestination(deps, schedule, signal);
  const locked = (await readLockedList(place, signal))?.backups ?? [];
  const labels = new Map(
    [...(await listBackups(place.backupStore, signal)), ...locked]
      .filter((one) => one.clusterId === deps.clusterId && one.schedule === schedule.metadata.name)
      .filter(({ state }) => state !== 'Unfinished')
      .map((one) => [one.id, one]),
  );
  for (const id of done.keys()) if (!labels.has(id)) done.delete(id);
  const kept = await retain(deps, existing, ({ metadata }) => labels.has(metadata.name), signal);
  const findMissingPath = createMissingPathFinder(place.backupStore, signal);
  const failures: string[] = [];
  const ids = new Set(labels.keys());
  for (const [id, label] of labels) {
    const own = kept.filter(({ metadata }) => metadata.name === id);
    const requirePaths = async (paths: readonly string[]): Promise<void> => {
      // The last run has checked the locked versions, which a deletion does not touch.
      const missing = locked.some((one) => one.id === id) ? undefined : await findMissingPath(paths);
      if (missing === undefined) return;
      done.delete(id);
      ids.delete(id);
      await retain(deps, own, () => false, signal);
      throw new Error(`backup ${id} cannot be restored, because ${missing} is missing`);
    };
    try {
      await requirePaths(done.get(id) ?? listOpeningPaths(label));
      if (done.has(id)) continue;
      const backup = await openBackupAtDestination(place, id, signal);
      const paths = backup.directory.listPaths(backup.index);
      await requirePaths(paths);
      await publish(deps, schedule, backup, own, signal);
      done.set(id, paths);
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof WrongKeyError) {
        ids.delete(id);
        await retain(deps, own, () => false, signal);
      }
      failures.push(describeError(error));
    }
  }
  const isAllEncrypted = labels.size > 0 && labels.values().every(({ isEncrypted }) => isEncrypted);
  return { failures, ids, isAllEncrypted, isRemote: (await place.backupStore.isRemote?.()) ?? true };
}

async function publish(
  deps: PointDeps,
  schedule: BackupSchedule,
  { label, index, directory }: OpenedBackup,
  existing: readonly RestorePoint[],
  signal: AbortSignal,
): Promise<void> {
  const { clusterApi } = deps;
  const groups = groupItems(index);
  for (const point of existing) {
    groups.delete(point.metadata.namespace ?? '');
    if (point.status?.conditions === undefined) await reportReady(deps, point, signal);
  }
  const { items } = await clusterApi.list(namespaces, {}, signal);
  const current = new Map(
    items
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined && groups.has(metadata.name))
      .map(({ metadata }) => [metadata.name, metadata.uid ?? '']),
  );
  if (current.size === 0) return;
  const atBackup = deps.readNamespaces(await buffer(directory.read(index.store, signal)));
  for (const point of buildRestorePoints(schedule, label, groups, { atBackup, current }))
    await reportReady(deps, await clusterApi.create(restorePoints, point, signal), signal);
}

async function reportReady(
  { clusterApi, clock }: PointDeps,
  { metadata, spec }: RestorePoint,
  signal: AbortSignal,
): Promise<void> {
  const status = {};
  const text = { status: 'True', reason: 'Listed', message: summarizeRestorePoint(spec) } as const;
  reportCondition(metadata, status, readyCondition, text, clock.now());
  await clusterApi.mergePatch(restorePoints, metadata, { status }, { subresource: 'status' }, signal);
}

/** Deletes the points that fail the test, and returns the others. */
async function retain(
  { clusterApi }: PointDeps,
  points: readonly RestorePoint[],
  isKept: (point: RestorePoint) => boolean,
  signal: AbortSignal,
): Promise<readonly RestorePoint[]> {
  for (const { metadata } of points.filter((one) => !isKept(one)))
    await clusterApi.delete(restorePoints, metadata, { uid: metadata.uid ?? '' }, signal);
  return points.filter(isKept);
}
