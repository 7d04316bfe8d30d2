// A locked backup is read through a version list: one that the user or the cluster names, or else any, if all lists agree on it.
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { systemClock } from '../../base/clock.ts';
import { compareText } from '../../base/compare-text.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { BackupStore, VersionedStore } from '../backup-store.ts';
import { listBackups } from '../catalog.ts';
import { createMissingPathFinder } from '../missing-paths.ts';
import { isTransient, statusOf } from '../s3-retry.ts';
import { groupAgreeingLists } from './compare-lists.ts';
import { describeConflict, parallelRequests, readClaims, type ReadList } from './read-claims.ts';
import { createLockEndReader, type ReadLockEnd } from './read-lock-ends.ts';
import {
  type LockedFile,
  type StoredVersionList,
  findVersionLists,
  versionListDirectory,
  readListedBackups,
  readVersionList,
  openStoreAtVersions,
  findTampering,
} from './version-list.ts';

export interface ListedBackup extends BackupHeader {
  /** The server's time of the list through which this backup is read. Some servers let a client choose it. */
  readonly lockedAt?: string;
  /** As read from the server. */
  readonly lockedUntil?: string;
  /** The digests of the lists that have this backup. */
  readonly listDigests?: readonly string[];
  /** Those lists name different versions of it. */
  readonly isConflicting?: true;
}

export interface BackupListing {
  /** Newest first. */
  readonly backups: readonly ListedBackup[];
  /** Why the newest backup must not be chosen by default. */
  readonly suspicion: string | undefined;
}

export interface LockedBackup {
  readonly label: ListedBackup;
  readonly backupStore: BackupStore;
}

type Warn = (line: string) => void;

/** Lists the backups in the destination, and those that only their locks have kept. With a digest, lists those of that list. */
export async function listBackupsIncludingLocked(
  backupStore: BackupStore,
  signal: AbortSignal,
  warn: Warn,
  listDigest?: string,
): Promise<BackupListing> {
  if (listDigest !== undefined) {
    const { versions, list } = await findListByDigest(backupStore, listDigest, signal);
    const backups = await describeBackups([list], createLockEndReader(versions, signal, warn));
    return { backups: sortNewestFirst(backups), suspicion: undefined };
  }
  const { versions } = backupStore;
  const stored = await findLockedLists(backupStore, signal, warn);
  if (versions === undefined || stored.length === 0)
    return { backups: (await listBackups(backupStore, signal, warn)).map(withoutLock), suspicion: undefined };
  const unreadable = new Set<string>();
  const lists = await readClaims(versions, stored, signal, (problem) => unreadable.add(problem));
  const locked = await describeBackups(lists, createLockEndReader(versions, signal, warn));
  // Read before the summaries, because Muster's own removal of a backup begins with its summary.
  const missing = await findMissingPaths(backupStore, lists, signal);
  const current = await listBackups(backupStore, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    warn(`warning: cannot read the backups that are not locked: ${describeError(error)}`);
    return [];
  });
  const lockedIds = new Set(locked.map(({ id }) => id));
  const backups = sortNewestFirst([
    ...locked,
    ...current.filter(({ id }) => !lockedIds.has(id)).map(withoutLock),
  ]);
  const conflicts = locked
    .filter(({ isConflicting }) => isConflicting)
    .map(({ id }) => describeConflict(id, groupAgreeingLists(lists, id)));
  const damaged = current.find(({ id, state }) => state !== 'Unfinished' && missing.has(id));
  const signs = [
    findTampering(stored),
    damaged &&
      sanitizeLine(`someone has deleted ${missing.get(damaged.id) ?? ''} of the locked backup ${damaged.id}`),
    ...unreadable,
    ...conflicts,
  ].filter((sign) => sign !== undefined);
  return { backups, suspicion: signs.length > 0 ? signs.join('\n') : findUnlockedNewest(backups) };
}

/** Returns undefined if the backup is not locked. Throws if its lists conflict, or if the list with the digest lacks it. */
export async function findLockedBackup(
  backupStore: BackupStore,
  id: string,
  signal: AbortSignal,
  warn?: Warn,
  listDigest?: string,
): Promise<LockedBackup | undefined> {
  if (listDigest !== undefined) {
    const { versions, list } = await findListByDigest(backupStore, listDigest, signal);
    if (!list.backups.has(id))
      throw new Error(`the list ${listDigest} does not have backup ${id}; omit --id for its newest backup`);
    return openThroughLists(versions, [list], id, signal, warn);
  }
  const { versions } = backupStore;
  if (versions === undefined) return undefined;
  const lists = await readListsWith(versions, await findLockedLists(backupStore, signal, warn), id, signal);
  return openThroughLists(versions, lists, id, signal, warn);
}

/** For a deleted backup whose locks have ended. Its versions exist until a lifecycle rule or an intruder removes them. */
export async function findExpiredBackup(
  { versions }: BackupStore,
  id: string,
  signal: AbortSignal,
): Promise<LockedBackup | undefined> {
  if (versions === undefined) return undefined;
  const stored = await findVersionLists(versions, signal).catch(() => []);
  const lists = await readListsWith(versions, stored.toReversed(), id, signal);
  const groups = groupAgreeingLists(lists, id);
  if (groups.length > 1) throw new Error(describeConflict(id, groups));
  // An older list may name versions that are gone.
  return openThroughLists(versions, lists.slice(0, 1), id, signal);
}

export function throwIfTamperingSuspected({ suspicion }: BackupListing): void {
  if (suspicion !== undefined)
    throw new Error(
      `${suspicion}\nchoose a backup with --list-digest, or with --id if you know a genuine ID; "muster backup list PLACE" lists them`,
    );
}

/** Reads through all the lists, because a false one may just omit files. Without `warn`, nobody is told the end of the lock, so it is not read. */
async function openThroughLists(
  versions: VersionedStore,
  lists: readonly ReadList[],
  id: string,
  signal: AbortSignal,
  warn?: Warn,
): Promise<LockedBackup | undefined> {
  const groups = groupAgreeingLists(lists, id);
  if (groups.length > 1) throw new Error(describeConflict(id, groups));
  const label = await describeBackup(id, groups, warn && createLockEndReader(versions, signal, warn));
  if (label === undefined) return undefined;
  const byPath = new Map<string, LockedFile>();
  for (const list of groups.flat()) {
    const { digest, files } = await readVersionList(
      versions,
      list.stored,
      signal,
      ({ path }) => !byPath.has(path),
    );
    if (digest !== list.digest) throw new Error(`${list.stored.path} has changed while it was read`);
    for (const file of files) byPath.set(file.path, file);
  }
  return { label, backupStore: openStoreAtVersions(versions, [...byPath.values()]) };
}

async function readListsWith(
  versions: VersionedStore,
  lists: readonly StoredVersionList[],
  id: string,
  signal: AbortSignal,
): Promise<readonly ReadList[]> {
  const found = await mapConcurrently(lists, parallelRequests, async (list) =>
    (await readListedBackups(versions, list, signal)).some((one) => one.id === id) ? [list] : [],
  );
  const withBackup = new Set(found.flat());
  return readClaims(
    versions,
    lists.filter((list) => withBackup.has(list)),
    signal,
  );
}

/** Also finds a list that has expired, or was deleted or overwritten. */
async function findListByDigest(
  { versions }: BackupStore,
  digest: string,
  signal: AbortSignal,
): Promise<{ readonly versions: VersionedStore; readonly list: ReadList }> {
  if (versions === undefined) throw new Error('--list-digest is only for locked backups in an S3 bucket');
  const unreadable: string[] = [];
  for (const stored of (await findVersionLists(versions, signal)).toReversed()) {
    const [list] = await readClaims(versions, [stored], signal, (problem) => unreadable.push(problem));
    if (list?.digest === digest) return { versions, list };
  }
  const advice = unreadable[0] ?? 'a list is removed after its locks end, so try that of a later run';
  throw new Error(`no version list in this place has the digest ${digest}; ${advice}`);
}

async function findLockedLists(
  backupStore: BackupStore,
  signal: AbortSignal,
  warn?: Warn,
): Promise<readonly StoredVersionList[]> {
  if (backupStore.versions === undefined) return [];
  try {
    return (await findVersionLists(backupStore.versions, signal)).filter(
      ({ untilMs }) => untilMs > systemClock.now(),
    );
  } catch (error) {
    // Backups without locks need neither a server with versions nor the permission to list them.
    if (isTransient(error) || (await backupStore.listTree(versionListDirectory, signal)).length > 0)
      throw error;
    if (statusOf(error) === 403)
      warn?.('note: without the permission s3:ListBucketVersions, no locked backup is found');
    return [];
  }
}

async function describeBackups(
  lists: readonly ReadList[],
  readEnd: ReadLockEnd,
): Promise<readonly ListedBackup[]> {
  const described: (ListedBackup | undefined)[] = [];
  for (const id of new Set(lists.flatMap(({ backups }) => [...backups.keys()])))
    described.push(await describeBackup(id, groupAgreeingLists(lists, id), readEnd));
  return described.filter((one) => one !== undefined);
}

async function describeBackup(
  id: string,
  groups: readonly (readonly ReadList[])[],
  readEnd: ReadLockEnd | undefined,
): Promise<ListedBackup | undefined> {
  const lists = groups.flat();
  const [first] = lists;
  const header = first?.backups.get(id);
  if (first === undefined || header === undefined) return undefined;
  const label = { ...withoutLock(header), listDigests: lists.map(({ digest }) => digest) };
  if (groups.length > 1) return { ...label, isConflicting: true };
  const endMs = await readEnd?.(id, lists);
  return {
    ...label,
    lockedAt: formatTimestamp(first.stored.writtenMs),
    ...(endMs !== undefined && { lockedUntil: formatTimestamp(endMs) }),
  };
}

/** Returns a file of each locked backup that has no current version. */
async function findMissingPaths(
  backupStore: BackupStore,
  lists: readonly ReadList[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const find = createMissingPathFinder(backupStore, signal);
  const missing = new Map<string, string>();
  for (const [id, needs] of new Map(lists.flatMap((list) => [...list.needs]))) {
    // A false list can name a path that the server refuses.
    const path = await find(needs).catch(() => undefined);
    signal.throwIfAborted();
    if (path !== undefined) missing.set(id, path);
  }
  return missing;
}

function sortNewestFirst(backups: readonly ListedBackup[]): readonly ListedBackup[] {
  return backups.toSorted((a, b) => compareText(b.startedAt, a.startedAt));
}

/** A false summary could have these fields. */
function withoutLock(listed: ListedBackup): ListedBackup {
  const {
    lockedAt: _at,
    lockedUntil: _until,
    listDigests: _digests,
    isConflicting: _conflict,
    ...label
  } = listed;
  return label;
}

function findUnlockedNewest(backups: readonly ListedBackup[]): string | undefined {
  const newest = backups.find(({ state }) => state !== 'Unfinished');
  return newest !== undefined && newest.lockedAt === undefined
    ? `the newest backup, ${newest.id}, is not locked, or not yet, although older ones are`
    : undefined;
}
