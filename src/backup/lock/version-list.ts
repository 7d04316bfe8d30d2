// A version list names the version of each object that a schedule's backups needed after one run. It is locked itself. Unlike
// a view of the bucket at a past time, it cannot be changed by removing delete markers. See ADR 264.
import { Readable } from 'node:stream';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { mebibyte } from '../../base/sizes.ts';
import { splitLines } from '../../base/split-lines.ts';
import { isBackupHeader } from '../backup-directory.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { BackupStore, FileVersion, TreeFile, VersionRef, VersionedStore } from '../backup-store.ts';

export interface LockedFile extends VersionRef, TreeFile {
  /** The end of its lock, as read back. */
  readonly untilMs: number;
}

export interface VersionList {
  readonly backups: readonly BackupHeader[];
  readonly files: readonly LockedFile[];
}

/** A version list in the bucket, with the earliest end of its files' locks. */
export type StoredVersionList = FileVersion & LockedFile;

export const versionListDirectory = 'locked';
const listFormat = 'muster-version-list/1';
const namePattern = /^locked\/[a-z\d-]+\.until-(\d+)\.ndjson$/;
/** About two million objects, or 30 TiB. */
const maxListBytes = 512 * mebibyte;
const maxHeaderBytes = 16 * mebibyte;

/** Returns every version of every list, oldest first. */
export async function findVersionLists(
  versions: VersionedStore,
  signal: AbortSignal,
): Promise<readonly StoredVersionList[]> {
  return (
    (await versions.list(versionListDirectory, signal))
      .map((one) => ({ ...one, untilMs: 1_000 * Number(namePattern.exec(one.path)?.[1]) }))
      .filter(
        ({ sizeBytes, untilMs }) => sizeBytes <= maxListBytes && !Number.isNaN(new Date(untilMs).getTime()),
      )
      // S3 lists the versions of a key from the newest on, and its times may have whole seconds.
      .toReversed()
      .toSorted((a, b) => a.writtenMs - b.writtenMs)
  );
}

/** Muster deletes a list only after it has expired. */
export function findTampering(locked: readonly StoredVersionList[]): string | undefined {
  return locked.every(({ isCurrent }) => isCurrent)
    ? undefined
    : 'someone has deleted or overwritten locked objects in this bucket';
}

/** Returns its path. The name has the date, so that an expired list need not be read. */
export async function writeVersionList(
  backupStore: BackupStore,
  id: string,
  { backups, files }: VersionList,
  signal: AbortSignal,
): Promise<string> {
  const untilMs = files.reduce((earliest, file) => Math.min(earliest, file.untilMs), Infinity);
  const name = `${id}.until-${Math.floor(untilMs / 1_000)}.ndjson`;
  function* formatLines(): Generator<Buffer> {
    for (const line of [{ format: listFormat, backups }, ...files])
      yield Buffer.from(`${JSON.stringify(line)}\n`);
  }
  await backupStore.write(versionListDirectory, name, Readable.from(formatLines()), signal);
  return `${versionListDirectory}/${name}`;
}

/** Reads only the first line. Returns nothing for other content, since anyone with the credentials can add a list. */
export async function readListedBackups(
  versions: VersionedStore,
  list: VersionRef,
  signal: AbortSignal,
): Promise<readonly BackupHeader[]> {
  const held: Uint8Array[] = [];
  let heldBytes = 0;
  for await (const chunk of (await versions.open(list, signal)) ?? []) {
    const end = chunk.indexOf('\n'.charCodeAt(0));
    held.push(end === -1 ? chunk : chunk.subarray(0, end));
    heldBytes += chunk.length;
    if (end !== -1 || heldBytes > maxHeaderBytes) break;
  }
  const header = parseJson(Buffer.concat(held).toString());
  const backups: unknown = isJsonObject(header) && header['format'] === listFormat && header['backups'];
  return Array.isArray(backups) ? backups.filter(isBackupHeader) : [];
}

export async function readListedFiles(
  versions: VersionedStore,
  list: VersionRef,
  signal: AbortSignal,
): Promise<readonly LockedFile[]> {
  const files: LockedFile[] = [];
  for await (const line of splitLines((await versions.open(list, signal)) ?? Readable.from([]))) {
    const file = parseJson(line);
    if (isJsonObject(file) && typeof file['path'] === 'string') files.push(file as unknown as LockedFile); // a wrong field fails the read of that file
  }
  return files;
}

/** Returns the destination as it was when these files were listed. */
export function openStoreAtVersions(versions: VersionedStore, files: readonly LockedFile[]): BackupStore {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const refuse = (): Promise<never> => Promise.reject(new Error('a locked backup is read-only'));
  return {
    listDirectories: () => Promise.resolve([...new Set(files.map(({ path }) => path.replace(/\/.*/, '')))]),
    listTree: (directory) =>
      Promise.resolve(
        files
          .filter(({ path }) => path.startsWith(`${directory}/`))
          .map(({ path, sizeBytes }) => ({ path: path.slice(directory.length + 1), sizeBytes })),
      ),
    async open(directory, name, signal, range) {
      const file = byPath.get(`${directory}/${name}`);
      return file && versions.open(file, signal, range);
    },
    write: refuse,
    remove: refuse,
  };
}
