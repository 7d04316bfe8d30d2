import { basename } from 'node:path';
import { findLongestLockDays } from '../../api/cluster/backup.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { compareText } from '../../base/compare-text.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import { BackupDirectory } from '../backup-directory.ts';
import { listRepositories, type BackupHeader } from '../backup-index.ts';
import type { BackupStore, FileVersion, VersionedStore } from '../backup-store.ts';
import { listBackups, listBackupsOfSameSchedule } from '../catalog.ts';
import type { BackupKey } from '../encryption.ts';
import { listExpired, type Retention } from '../retention.ts';
import { checkRetainedBackups, type CheckedBackups, type RetainedBackup } from './check-retained.ts';
import { chooseVersionsToLock } from './choose-versions.ts';
import { isRepositoryData } from './compare-lists.ts';
import { findFalseLists } from './find-false-lists.ts';
import { parallelRequests } from './read-claims.ts';
import {
  type LockedFile,
  type OwnVersionList,
  type VersionList,
  emptyVersionList,
  findVersionLists,
  versionListDirectory,
  openStoreAtVersions,
  readOwnVersionList,
  readUntilMs,
  readVersionList,
  writeVersionList,
  findTampering,
} from './version-list.ts';

export interface LockStatus {
  readonly lockedUntil: string;
  readonly versionList: OwnVersionList;
  /** The signs of tampering. */
  readonly warning: string | undefined;
}

export interface LockRequest {
  readonly backupStore: BackupStore;
  readonly key?: BackupKey | undefined;
  /** The backup that has just finished. */
  readonly label: BackupHeader;
  readonly lockDays: number;
  readonly retention: Retention;
  /** Taken from the cluster, not from the bucket, where a false list could claim that everything is locked. */
  readonly previous: OwnVersionList | undefined;
  /** The server's time, because a lock that a wrong clock has set cannot be undone. */
  readonly nowMs: number;
  readonly report: (progress: string) => Promise<void>;
}

const dayMs = 86_400_000;

export function requireVersionedStore({ versions }: BackupStore): VersionedStore {
  if (versions === undefined) throw new Error('only an S3 bucket can lock backups');
  return versions;
}

/** Locks all that the schedule's retained backups need, and then a list of it. */
export async function lockBackups(order: LockRequest, signal: AbortSignal): Promise<LockStatus> {
  const { backupStore, label, nowMs, previous } = order;
  const versions = requireVersionedStore(backupStore);
  const last = previous && (await readOwnVersionList(versions, previous, signal));
  const checked = await checkBucket(order, last ?? emptyVersionList, signal);
  if (!checked.backups.some((one) => one.label.id === label.id))
    throw new Error('the backup was deleted before it was locked');
  const areLocksTrue = await confirmLocks(order, checked, signal);
  const known = areLocksTrue ? checked.files : checked.files.map((file) => ({ ...file, untilMs: 0 }));
  const content = {
    backups: checked.backups.map((one) => one.label),
    files: await extendLocks(order, known, signal),
    needs: new Map(checked.backups.flatMap((one) => (one.needs ? [[one.label.id, one.needs]] : []))),
  };
  const compared = last ? [...last.agreeing, `${previous.path} ${previous.versionID}`] : [];
  const { agreeing, conflicts } = await findFalseLists(versions, { ...order, ...content, compared }, signal);

  const { path, digest } = await writeVersionList(backupStore, label.id, { ...content, agreeing }, signal);
  const lists = await findVersionLists(versions, signal);
  const list = lists.find((one) => one.path === path && one.isCurrent);
  if (list === undefined || (await readVersionList(versions, list, signal, () => false)).digest !== digest)
    throw new Error(`${path} was not read back as it was written, or exceeds 512 MiB`);
  await versions.lock(list, list.untilMs, signal);
  for (const old of lists.filter(({ isCurrent, untilMs }) => isCurrent && untilMs < nowMs))
    await backupStore.remove(versionListDirectory, basename(old.path), signal);

  const isLastLost = previous !== undefined && last === undefined && readUntilMs(previous.path) > nowMs;
  const findings = [
    ...checked.findings,
    ...conflicts.slice(0, 1),
    areLocksTrue ? undefined : 'the server has removed or shortened a lock, so all were set again',
    isLastLost ? `the locked list ${previous.path} is missing or has changed` : undefined,
    findTampering(lists.filter(({ untilMs }) => untilMs > nowMs)),
  ].filter((finding) => finding !== undefined);
  return {
    lockedUntil: formatTimestamp(list.untilMs),
    versionList: { path, versionID: list.versionId, digest },
    warning: findings.length === 0 ? undefined : findings.join('; '),
  };
}

async function checkBucket(
  order: LockRequest,
  last: VersionList,
  signal: AbortSignal,
): Promise<CheckedBackups> {
  const { backupStore, key, label: newest, report } = order;
  const versions = requireVersionedStore(backupStore);
  const labels = await listRetained(order, last, signal);
  const directories = [...labels.map(({ id }) => id), ...new Set(labels.flatMap(listRepositories))];
  const list = async (directory: string): Promise<readonly [string, readonly FileVersion[]]> => {
    await report(`locking: listing ${directory}`);
    return [directory, await versions.list(directory, signal)];
  };
  const listings = new Map(await mapConcurrently(directories, parallelRequests, list));
  const found = directories.flatMap((directory) => listings.get(directory) ?? []);
  const original = openStoreAtVersions(versions, chooseVersionsToLock(found, last.files, []));
  const retained: RetainedBackup[] = [];
  for (const label of labels) {
    await report(`locking: checking ${label.id}`);
    const directory = new BackupDirectory(original, label.id, label.isEncrypted ? key : undefined);
    const readNeeds = async () => directory.listPaths(await directory.readIndex(signal));
    retained.push({ label, needs: last.needs.get(label.id) ?? (await readNeeds().catch(() => undefined)) });
  }
  signal.throwIfAborted();
  const currentRepositories = listRepositories(newest);
  return checkRetainedBackups(retained, { found, known: last.files, currentRepositories });
}

/** Includes the backups that the retention rules keep, although someone else has deleted them since the last list. */
async function listRetained(
  { backupStore, label, retention }: LockRequest,
  last: VersionList,
  signal: AbortSignal,
): Promise<readonly BackupHeader[]> {
  const present = (await listBackups(backupStore, signal)).filter(({ state }) => state !== 'Unfinished');
  const byId = new Map([...present, ...last.backups].map((one) => [one.id, one]));
  const siblings = listBackupsOfSameSchedule([...byId.values()], label).toSorted((a, b) =>
    compareText(b.startedAt, a.startedAt),
  );
  const expired = listExpired(siblings, label, retention);
  return [label, ...siblings.filter((one) => !expired.includes(one))];
}

/** Returns whether the server has the locks that the last list has recorded for each backup's own files and snapshots. */
async function confirmLocks(
  { backupStore, nowMs, report }: LockRequest,
  { files }: CheckedBackups,
  signal: AbortSignal,
): Promise<boolean> {
  const locked = files.filter(({ path, untilMs }) => untilMs > nowMs && !isRepositoryData(path));
  const confirm = async (file: LockedFile, index: number): Promise<boolean> => {
    await report(`locking: reading ${index} of ${locked.length} locks`);
    return (await requireVersionedStore(backupStore).readLock(file, signal)) >= file.untilMs;
  };
  return (await mapConcurrently(locked, parallelRequests, confirm)).every(Boolean);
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
