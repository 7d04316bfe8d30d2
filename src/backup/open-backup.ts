import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { readTextFile } from '../documents/read-text.ts';
import { BackupDirectory } from './backup-directory.ts';
import { listMissingBackupItems, type BackupIndex, type BackupHeader } from './backup-index.ts';
import type { BackupStore } from './backup-store.ts';
import { chooseBackup, listBackups, splitBackupDirectory } from './catalog.ts';
import { parseKeys, WrongKeyError, type BackupKey } from './encryption.ts';
import {
  findLockedBackup,
  listBackupsIncludingLocked,
  throwIfTamperingSuspected,
  findExpiredBackup,
  type BackupListing,
  type LockedBackup,
} from './lock/locked-backups.ts';
import { openBackupStore, readBucketAccess } from './open-backup-store.ts';

/** Flags of the commands that read a backup. */
export interface BackupChoice {
  readonly id?: string;
  readonly keyFile?: string;
  /** The digest of the version list through which a locked backup is read. */
  readonly listDigest?: string;
}

export interface OpenedBackup {
  readonly label: BackupHeader;
  readonly index: BackupIndex;
  readonly directory: BackupDirectory;
}

const ageHeader = Buffer.from('age-encryption.org/');

/** Opens a backup for a command-line user, without a cluster. Reports which backup it chose, and what that lacks. */
export async function openBackup(
  given: string,
  { id: chosen, keyFile, listDigest }: BackupChoice,
  {
    environment,
    report,
  }: { readonly environment: NodeJS.ProcessEnv; readonly report: (line: string) => void },
  signal: AbortSignal,
): Promise<OpenedBackup> {
  const { place, id } = splitBackupDirectory(given) ?? { place: given, id: chosen };
  if ((chosen ?? id) !== id) throw new Error(`${given} and --id name different backups; pass only one`);
  const destination = await openBackupStore(place, () => readBucketAccess(environment));
  const { backupStore, label } = await locateBackup(destination, { id, listDigest }, signal, report);
  const keys = await readKeys(label.id, label.isEncrypted, keyFile);
  const { directory, index } = await openWithAnyKey(backupStore, label.id, keys, signal);
  report(`backup ${label.id} of ${label.startedAt} is ${label.state.toLowerCase()}`);
  if (backupStore !== destination) {
    const lock =
      label.lockedUntil === undefined
        ? 'whose lock is not confirmed'
        : `that were locked from ${label.lockedAt ?? ''} until ${label.lockedUntil}`;
    report(`it is read from the versions ${lock}, by the list ${label.listDigests?.[0] ?? ''}`);
  }
  if (label.isSelective) report(`it has only the disks that schedule ${label.schedule} selects`);
  for (const line of listMissingBackupItems(index)) report(`it lacks ${line}`);
  return { label, index, directory };
}

export function openWithAnyKey(
  backupStore: BackupStore,
  id: string,
  keys: readonly (BackupKey | undefined)[],
  signal: AbortSignal,
): Promise<Omit<OpenedBackup, 'label'>> {
  return readWithAny(keys, async (key) => {
    const directory = new BackupDirectory(backupStore, id, key);
    return { directory, index: await directory.readIndex(signal) };
  });
}

/** Returns the archive in a file of `muster backup store`. */
export async function readStoreFile(file: string, keyFile: string | undefined): Promise<Buffer> {
  const content = await readFile(file);
  const keys = await readKeys(file, content.subarray(0, ageHeader.length).equals(ageHeader), keyFile);
  return readWithAny(keys, async (key) =>
    key === undefined ? content : buffer(await key.decrypt(Readable.from([content]))),
  );
}

async function readKeys(
  backup: string,
  isEncrypted: boolean,
  keyFile: string | undefined,
): Promise<readonly (BackupKey | undefined)[]> {
  if (isEncrypted && keyFile === undefined) throw new Error(`${backup} is encrypted: pass --key-file`);
  // An attacker who can write to the destination could otherwise substitute an unencrypted backup.
  if (!isEncrypted && keyFile !== undefined)
    throw new Error(`${backup} is not encrypted; to use it anyway, omit --key-file`);
  return keyFile === undefined ? [undefined] : parseKeys(await readTextFile(keyFile), keyFile);
}

async function locateBackup(
  backupStore: BackupStore,
  { id, listDigest }: Readonly<Record<'id' | 'listDigest', string | undefined>>,
  signal: AbortSignal,
  report: (line: string) => void,
): Promise<LockedBackup> {
  if (id === undefined) {
    const label = chooseNewest(await listBackupsIncludingLocked(backupStore, signal, report, listDigest));
    const locked = await findLockedBackup(backupStore, label.id, signal, undefined, listDigest);
    return locked === undefined
      ? { backupStore, label }
      : { ...locked, label: { ...label, ...locked.label } };
  }
  const locked = await findLockedBackup(backupStore, id, signal, report, listDigest);
  if (locked !== undefined) return locked;
  const labels = await listBackups(backupStore, signal, report);
  const expired = labels.some((one) => one.id === id)
    ? undefined
    : await findExpiredBackup(backupStore, id, signal);
  if (expired !== undefined)
    report(`warning: ${id} was deleted and its locks have ended, so parts may be gone`);
  return expired ?? { backupStore, label: chooseBackup(labels, id) };
}

function chooseNewest(listing: BackupListing): BackupHeader {
  throwIfTamperingSuspected(listing);
  const label = chooseBackup(listing.backups, undefined);
  const newest = listing.backups.find(
    (one) => one.state !== 'Unfinished' && one.isSelective === label.isSelective,
  );
  // Do not fall back silently to the last complete backup: if one disk always fails, that one may be very old.
  if (newest !== label)
    throw new Error(
      `the newest backup, ${newest?.id ?? ''}, is partial, and ${label.id} is the newest complete one; choose with --id`,
    );
  return label;
}

/** Tries each key, because a key file may have several after a key change. */
async function readWithAny<T>(
  keys: readonly (BackupKey | undefined)[],
  read: (key: BackupKey | undefined) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  for (const key of keys) {
    try {
      return await read(key);
    } catch (error) {
      if (failure === undefined || failure instanceof WrongKeyError) failure = error;
    }
  }
  throw failure;
}
