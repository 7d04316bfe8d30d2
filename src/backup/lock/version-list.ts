// A version list names the version of each object that a schedule's backups needed after one run. It is locked itself. Unlike
// a view of the bucket at a past time, it cannot be changed by removing delete markers. See ADRs 264 and 270.
import { Readable } from 'node:stream';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { mebibyte } from '../../base/sizes.ts';
import { splitLines } from '../../base/split-lines.ts';
import { isBackupHeader } from '../backup-directory.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { BackupStore, FileVersion, TreeFile, VersionRef, VersionedStore } from '../backup-store.ts';
import { measureDigestAndSize } from '../measure.ts';

export interface LockedFile extends VersionRef, TreeFile {
  /** The end of its lock, as read back. */
  readonly untilMs: number;
}

export interface VersionList {
  readonly backups: readonly BackupHeader[];
  readonly files: readonly LockedFile[];
  /** The paths of each backup's own files and restic snapshots, by its ID. Release 0.5.0 does not record them. */
  readonly needs: ReadonlyMap<string, readonly string[]>;
  /** The other lists that were found to agree with this one, each as its path and version ID. */
  readonly agreeing: readonly string[];
}

export const emptyVersionList: VersionList = { backups: [], files: [], needs: new Map(), agreeing: [] };

/** A list that this cluster has written, as in a schedule's status. */
export interface OwnVersionList {
  readonly path: string;
  readonly versionID: string;
  /** Absent if release 0.5.0 has written it. */
  readonly digest?: string | undefined;
}

/** A version list in the bucket, with the earliest end of its files' locks. */
export type StoredVersionList = FileVersion & LockedFile;

export const versionListDirectory = 'locked';
const listFormat = 'muster-version-list/1';
const namePattern = /^locked\/[a-z\d-]+\.until-(\d+)\.ndjson$/;
/** About two million objects, or 30 TiB. */
const maxListBytes = 512 * mebibyte;
const maxHeaderBytes = 16 * mebibyte;

/** Returns the date in a list's name, or NaN. */
export function readUntilMs(path: string): number {
  return 1_000 * Number(namePattern.exec(path)?.[1]);
}

/** Returns every version of every list, oldest first. The order proves nothing, because some servers let a client choose the time. */
export async function findVersionLists(
  versions: VersionedStore,
  signal: AbortSignal,
): Promise<readonly StoredVersionList[]> {
  return (
    (await versions.list(versionListDirectory, signal))
      .map((one) => ({ ...one, untilMs: readUntilMs(one.path) }))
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

/** The name has the date, so that an expired list need not be read. The digest is the SHA-256 of the file. */
export async function writeVersionList(
  backupStore: BackupStore,
  id: string,
  { backups, files, needs, agreeing }: VersionList,
  signal: AbortSignal,
): Promise<{ readonly path: string; readonly digest: string }> {
  const untilMs = files.reduce((earliest, file) => Math.min(earliest, file.untilMs), Infinity);
  const name = `${id}.until-${Math.floor(untilMs / 1_000)}.ndjson`;
  // Release 0.5.0 skips a line without a path.
  const notes = [...[...needs].map(([backup, paths]) => ({ backup, needs: paths })), { agreeing }];
  function* formatLines(): Generator<Buffer> {
    for (const line of [{ format: listFormat, backups }, ...files, ...notes])
      yield Buffer.from(`${JSON.stringify(line)}\n`);
  }
  const measured = measureDigestAndSize(Readable.from(formatLines()));
  await backupStore.write(versionListDirectory, name, measured.chunks, signal);
  return { path: `${versionListDirectory}/${name}`, digest: measured.finish().digest };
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
  return parseHeader(parseJson(Buffer.concat(held).toString()));
}

function parseHeader(header: unknown): readonly BackupHeader[] {
  const backups: unknown = isJsonObject(header) && header['format'] === listFormat && header['backups'];
  return Array.isArray(backups) ? backups.filter(isBackupHeader) : [];
}

function parseTexts(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : [];
}

/** Skips the lines that it does not understand, and the files that `keep` rejects. A missing list is empty. */
export async function readVersionList(
  versions: VersionedStore,
  list: VersionRef,
  signal: AbortSignal,
  keep: (file: LockedFile) => boolean = () => true,
): Promise<VersionList & { readonly digest: string }> {
  const measured = measureDigestAndSize((await versions.open(list, signal)) ?? Readable.from([]));
  let backups: readonly BackupHeader[] | undefined;
  let agreeing: readonly string[] = [];
  const files: LockedFile[] = [];
  const needs = new Map<string, readonly string[]>();
  for await (const text of splitLines(measured.chunks)) {
    const line = parseJson(text);
    backups ??= parseHeader(line);
    if (!isJsonObject(line)) continue;
    if (typeof line['backup'] === 'string') needs.set(line['backup'], parseTexts(line['needs']));
    if ('agreeing' in line) agreeing = parseTexts(line['agreeing']);
    if (typeof line['path'] !== 'string' || typeof line['versionId'] !== 'string') continue;
    const file = line as unknown as LockedFile; // another wrong field fails the read of that file
    if (keep(file)) files.push(file);
  }
  return { backups: backups ?? [], files, needs, agreeing, digest: measured.finish().digest };
}

/** Returns undefined if the list is gone, or no longer has its digest. */
export async function readOwnVersionList(
  versions: VersionedStore,
  { path, versionID, digest }: OwnVersionList,
  signal: AbortSignal,
): Promise<VersionList | undefined> {
  const list = await readVersionList(versions, { path, versionId: versionID }, signal);
  return list.backups.length > 0 && (digest ?? list.digest) === list.digest ? list : undefined;
}

export async function readListedFiles(
  versions: VersionedStore,
  list: VersionRef,
  signal: AbortSignal,
): Promise<readonly LockedFile[]> {
  return (await readVersionList(versions, list, signal)).files;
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
