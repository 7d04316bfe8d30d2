// Anyone with the bucket's credentials can add lists and backups, but cannot backdate them. So a backup is always read through
// the oldest list that has it and is still locked.
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { systemClock } from '../../base/clock.ts';
import { compareText } from '../../base/compare-text.ts';
import { describeError } from '../../base/describe-error.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { BackupStore, VersionedStore } from '../backup-store.ts';
import { findStartMs, listBackups } from '../catalog.ts';
import { isTransient, statusOf } from '../s3-retry.ts';
import {
  type StoredVersionList,
  findVersionLists,
  versionListDirectory,
  readListedBackups,
  readListedFiles,
  openStoreAtVersions,
  findTampering,
} from './version-list.ts';

export interface ListedBackup extends BackupHeader {
  /** When the server received the list through which this backup is read. */
  readonly lockedAt?: string;
  readonly lockedUntil?: string;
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

const parallelRequests = 8;
/** S3 refuses requests from a clock that is 15 minutes off. */
const clockSkewMs = 3_600_000;

/** Lists the backups in the destination, and those that only their locks have kept. */
export async function listBackupsIncludingLocked(
  backupStore: BackupStore,
  signal: AbortSignal,
  warn: Warn,
): Promise<BackupListing> {
  const { versions } = backupStore;
  const lists = await findLockedLists(backupStore, signal, warn);
  if (versions === undefined || lists.length === 0)
    return { backups: (await listBackups(backupStore, signal, warn)).map(withoutLock), suspicion: undefined };
  const skip =
    (what: string) =>
    (error: unknown): readonly BackupHeader[] => {
      signal.throwIfAborted();
      warn(`warning: cannot read ${what}: ${describeError(error)}`);
      return [];
    };
  const read = async (list: StoredVersionList) =>
    [list, await readListedBackups(versions, list, signal).catch(skip(list.path))] as const;
  const contents = new Map(await mapConcurrently(lists, parallelRequests, read));
  const locked = new Map<string, ListedBackup>();
  for (const list of lists)
    for (const label of contents.get(list) ?? [])
      locked.set(label.id, {
        ...(locked.get(label.id) ?? describeLocked(label, list)),
        lockedUntil: formatTimestamp(list.untilMs),
      });
  const current = await listBackups(backupStore, signal).catch(skip('the backups that are not locked'));
  const backups = [
    ...locked.values(),
    ...current.filter(({ id }) => !locked.has(id)).map(withoutLock),
  ].toSorted((a, b) => compareText(b.startedAt, a.startedAt));
  return { backups, suspicion: findTampering(lists) ?? findUnlockedNewest(backups) };
}

/** Returns undefined if the backup is not locked. Reads nothing that was written after its list. */
export async function findLockedBackup(
  backupStore: BackupStore,
  id: string,
  signal: AbortSignal,
  warn?: Warn,
): Promise<LockedBackup | undefined> {
  const { versions } = backupStore;
  return versions && openFirstWith(versions, await findLockedLists(backupStore, signal, warn), id, signal);
}

async function openFirstWith(
  versions: VersionedStore,
  lists: readonly StoredVersionList[],
  id: string,
  signal: AbortSignal,
): Promise<LockedBackup | undefined> {
  for (const list of lists) {
    if (list.writtenMs < findStartMs(id) - clockSkewMs) continue;
    const label = (await readListedBackups(versions, list, signal)).find((one) => one.id === id);
    if (label === undefined) continue;
    const files = await readListedFiles(versions, list, signal);
    return { label: describeLocked(label, list), backupStore: openStoreAtVersions(versions, files) };
  }
  return undefined;
}

/** For a deleted backup whose locks have ended. Its versions exist until a lifecycle rule or an intruder removes them. */
export async function findExpiredBackup(
  { versions }: BackupStore,
  id: string,
  signal: AbortSignal,
): Promise<LockedBackup | undefined> {
  const lists = (await (versions && findVersionLists(versions, signal).catch(() => undefined))) ?? [];
  return versions && openFirstWith(versions, lists.toReversed(), id, signal);
}

export function throwIfTamperingSuspected({ suspicion }: BackupListing): void {
  if (suspicion !== undefined)
    throw new Error(
      `${suspicion}; choose a backup with --id, by the column LOCKED AT of "muster backup list PLACE"`,
    );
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

function describeLocked(label: BackupHeader, { untilMs, writtenMs }: StoredVersionList): ListedBackup {
  return { ...label, lockedAt: formatTimestamp(writtenMs), lockedUntil: formatTimestamp(untilMs) };
}

/** A false summary file could have these fields. */
function withoutLock({ lockedAt: _at, lockedUntil: _until, ...label }: ListedBackup): ListedBackup {
  return label;
}

function findUnlockedNewest(backups: readonly ListedBackup[]): string | undefined {
  const newest = backups.find(({ state }) => state !== 'Unfinished');
  return newest !== undefined && newest.lockedAt === undefined
    ? `the newest backup, ${newest.id}, is not locked, or not yet, although older ones are`
    : undefined;
}
