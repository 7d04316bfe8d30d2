import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { findLongestLockDays } from '../../api/cluster/backup.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { compareText } from '../../base/compare-text.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { BackupStore, FileVersion, VersionRef, VersionedStore } from '../backup-store.ts';
import { listBackups, listBackupsOfSameSchedule } from '../catalog.ts';
import { isRepositoryName } from '../restic/repository.ts';
import { listExpired, type Retention } from '../retention.ts';
import { chooseVersionsToLock } from './choose-versions.ts';
import {
  type LockedFile,
  type VersionList,
  findVersionLists,
  versionListDirectory,
  readListedBackups,
  readListedFiles,
  writeVersionList,
  findTampering,
} from './version-list.ts';

export interface LockStatus {
  readonly lockedUntil: string;
  readonly versionList: { readonly path: string; readonly versionID: string };
  readonly warning: string | undefined;
}

export interface LockRequest {
  readonly backupStore: BackupStore;
  /** The backup that has just finished. */
  readonly label: BackupHeader;
  readonly lockDays: number;
  readonly retention: Retention;
  /** Taken from the cluster, not from the bucket, where a false list could claim that everything is locked. */
  readonly previous: LockStatus['versionList'] | undefined;
  /** The server's time, because a lock that a wrong clock has set cannot be undone. */
  readonly nowMs: number;
  readonly report: (progress: string) => Promise<void>;
}

const dayMs = 86_400_000;
const parallelRequests = 8;

export function requireVersionedStore({ versions }: BackupStore): VersionedStore {
  if (versions === undefined) throw new Error('only an S3 bucket can lock backups');
  return versions;
}

/** Locks all that the schedule's retained backups need, and then a list of it. */
export async function lockBackups(order: LockRequest, signal: AbortSignal): Promise<LockStatus> {
  const { backupStore, label, nowMs, previous, report } = order;
  const versions = requireVersionedStore(backupStore);
  const lastList = previous && { path: previous.path, versionId: previous.versionID };
  const backups = await listRetained(order, lastList, signal);
  const repositories = new Set(backups.map(({ repository }) => repository).filter(isRepositoryName));
  const found: (readonly FileVersion[])[] = [];
  for (const directory of [...backups.map(({ id }) => id), ...repositories]) {
    await report(`locking: listing ${directory}`);
    found.push(await versions.list(directory, signal));
  }
  const known = lastList && (await readListedFiles(versions, lastList, signal));
  const files = await extendLocks(
    order,
    chooseVersionsToLock(found.flat(), known ?? [], label.repository),
    signal,
  );
  if (!files.some((file) => file.path === `${label.id}/backup.json`))
    throw new Error('the backup was deleted before it was locked');

  const path = await writeVersionList(backupStore, label.id, { backups, files }, signal);
  const lists = await findVersionLists(versions, signal);
  const list = lists.findLast((one) => one.path === path);
  if (list === undefined || !(await isReadBack(versions, list, { backups, files }, signal)))
    throw new Error(`${path} was not read back as it was written, or exceeds 512 MiB`);
  await versions.lock(list, list.untilMs, signal);
  for (const old of lists.filter(({ isCurrent, untilMs }) => isCurrent && untilMs < nowMs))
    await backupStore.remove(versionListDirectory, basename(old.path), signal);
  return {
    lockedUntil: formatTimestamp(list.untilMs),
    versionList: { path, versionID: list.versionId },
    warning: findTampering(lists.filter(({ untilMs }) => untilMs > nowMs)),
  };
}

/** Includes the backups that the retention rules keep, although someone else has deleted them since the last list. */
async function listRetained(
  { backupStore, label, retention }: LockRequest,
  lastList: VersionRef | undefined,
  signal: AbortSignal,
): Promise<readonly BackupHeader[]> {
  const present = (await listBackups(backupStore, signal)).filter(({ state }) => state !== 'Unfinished');
  const listed = lastList
    ? await readListedBackups(requireVersionedStore(backupStore), lastList, signal)
    : [];
  const byId = new Map([...present, ...listed].map((one) => [one.id, one]));
  const siblings = listBackupsOfSameSchedule([...byId.values()], label).toSorted((a, b) =>
    compareText(b.startedAt, a.startedAt),
  );
  const expired = listExpired(siblings, label, retention);
  return [label, ...siblings.filter((one) => !expired.includes(one))];
}

/** A lock is set beyond its period, so that most runs need not extend it. */
async function extendLocks(
  { backupStore, lockDays, nowMs, report }: LockRequest,
  files: readonly LockedFile[],
  signal: AbortSignal,
): Promise<readonly LockedFile[]> {
  const isDue = ({ untilMs }: LockedFile): boolean => untilMs < nowMs + lockDays * dayMs;
  const due = files.filter(isDue);
  const targetMs = 1_000 * Math.floor((nowMs + findLongestLockDays(lockDays) * dayMs) / 1_000);
  const lock = async (file: LockedFile, index: number): Promise<LockedFile> => {
    await report(`locking: ${index} of ${due.length} objects`);
    return { ...file, untilMs: await requireVersionedStore(backupStore).lock(file, targetMs, signal) };
  };
  const extended = await mapConcurrently(due, parallelRequests, lock);
  return [...files.filter((file) => !isDue(file)), ...extended];
}

async function isReadBack(
  versions: VersionedStore,
  list: VersionRef,
  { backups, files }: VersionList,
  signal: AbortSignal,
): Promise<boolean> {
  return (
    (await readListedBackups(versions, list, signal)).length === backups.length &&
    isDeepStrictEqual(await readListedFiles(versions, list, signal), files)
  );
}
