import { lstat, mkdtemp, rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { extractTree } from '../../backup/files/extract-tree.ts';
import { listDirectory, type ListedFile } from '../../backup/files/list-directory.ts';
import type { Disk } from '../../backup/files/open-disk.ts';
import { pathToEntryName, readSubtree } from '../../backup/files/read-subtree.ts';
import { readWithHolesFilled, writeFile } from '../../backup/files/write-file.ts';
import { makeDirectory } from '../../base/make-directory.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { printableEntryName, type Entry } from '../../base/tar/entry.ts';
import { parseRemotePath } from '../instance/shared/remote-path.ts';
import { savePulledFile } from '../instance/shared/save-pulled-file.ts';
import { formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { deferSignals, endingSignals } from '../shared/run-operation.ts';
import { UsageError } from '../../base/usage-error.ts';
import { openForReading, withBackupDiskFiles, type DiskFlags } from './with-disk.ts';

interface PullFlags extends DiskFlags {
  readonly recursive?: boolean;
  readonly createDirs?: boolean;
}

const indexMs = 10 * 60_000;
const maxSkipLines = 20;

export async function listItems(place: string, flags: DiskFlags & OutputFlags): Promise<void> {
  const { index } = await openForReading(place, flags, AbortSignal.timeout(indexMs));
  const rows = index.items
    .filter(({ namespace }) => namespace === (flags.namespace ?? namespace))
    .map(({ kind, namespace, name, uid, type, sizeBytes }) => ({
      apiVersion: 'v1',
      kind,
      metadata: { namespace, name, uid },
      type: kind === 'StorageVolume' ? undefined : (type ?? 'container'),
      sizeBytes,
    }));
  const columns: readonly Column<(typeof rows)[number]>[] = [
    { title: 'KIND', cell: ({ kind }) => kind },
    { title: 'NAMESPACE', cell: ({ metadata }) => metadata.namespace },
    { title: 'NAME', cell: ({ metadata }) => metadata.name },
    { title: 'TYPE', cell: ({ type }) => type },
    { title: 'SIZE', cell: ({ sizeBytes }) => humanizeBytes(sizeBytes) },
  ];
  process.stdout.write(formatObjects(rows, columns, flags.output));
}

export async function listFiles(
  place: string,
  source: string,
  flags: DiskFlags & OutputFlags,
): Promise<void> {
  const remote = parseRemotePath(source.includes('/') ? source : `${source}/`);
  const listed = await withBackupDiskFiles(
    { place, name: remote.instance, flags },
    (disk) => listDirectory(disk, pathToEntryName(remote.path)),
    new AbortController().signal,
  );
  const rows = listed.map((one) => ({
    apiVersion: 'v1',
    kind: 'File',
    metadata: { name: one.name },
    ...one,
  }));
  process.stdout.write(formatObjects<(typeof rows)[number]>(rows, fileColumns, flags.output));
}

const fileColumns: readonly Column<ListedFile>[] = [
  { title: 'TYPE', cell: ({ type }) => type },
  { title: 'MODE', cell: ({ mode }) => mode.toString(8).padStart(4, '0') },
  { title: 'OWNER', cell: ({ user, group }) => `${user}:${group}` },
  { title: 'BYTES', cell: ({ type, sizeBytes }) => (type === 'hardlink' ? '' : `${sizeBytes}`) },
  { title: 'CHANGED', cell: ({ modifiedMs }) => formatTime(new Date(modifiedMs)) },
  { title: 'NAME', cell: ({ name, target }) => (target === undefined ? name : `${name} -> ${target}`) },
];

function formatTime(time: Date): string {
  return Number.isNaN(time.getTime()) ? '' : time.toISOString().slice(0, -8).replace('T', ' ');
}

export async function pullFile(
  place: string,
  source: string,
  target: string,
  flags: PullFlags,
): Promise<void> {
  if (target === '') throw new UsageError('the target is empty; pass a path, or - for standard output');
  const remote = parseRemotePath(source);
  const name = pathToEntryName(remote.path);
  const from = { place, name: remote.instance, flags };
  const { recursive = false } = flags;
  const local = await locate(target, path.posix.basename(remote.path) || remote.instance, recursive);
  const found = await lstat(local).catch(() => undefined);
  if (target === '-' || found?.isFile() === false) {
    const write = (entry: Entry): Promise<void> =>
      savePulledFile(Readable.from(readWithHolesFilled(entry)), target === '-' ? target : local, entry.mode);
    return withBackupDiskFiles(from, (disk) => readFile(disk, name, write), new AbortController().signal);
  }
  return pullThroughDraft(from, name, local);
}

/** Returns the path to create. */
async function locate(target: string, name: string, isRecursive: boolean): Promise<string> {
  const inside = path.join(target, name);
  if (!isRecursive) return target.endsWith('/') || (await isDirectory(target)) ? inside : target;
  if (target === '-') throw new UsageError('cannot write a directory to standard output');
  if ((await lstat(inside).catch(() => undefined)) === undefined) return inside;
  throw new UsageError(`${inside} already exists; remove it, or pull into another directory`);
}

async function pullThroughDraft(
  from: { readonly place: string; readonly name: string; readonly flags: PullFlags },
  name: string,
  local: string,
): Promise<void> {
  const { recursive = false, createDirs = false } = from.flags;
  const parent = path.dirname(local);
  if (createDirs) await makeDirectory(parent);
  if (!(await isDirectory(parent)))
    throw new UsageError(`directory ${parent} does not exist; pass --create-dirs to create it`);
  using interrupt = deferSignals(endingSignals);
  // Work in a private directory, so that no other user can put a symlink into it, and a failure leaves nothing behind.
  const scratch = await mkdtemp(path.join(parent, 'muster-part-')).catch((error: unknown) => {
    if (!['EACCES', 'EPERM', 'EROFS'].includes(systemCodeOf(error) ?? '')) throw error;
    throw new Error(`directory ${path.resolve(parent)} is not writable; pull into another directory`);
  });
  const draft = path.join(scratch, 'new');
  const skipped = { all: 0, lost: 0 };
  const skip = (one: string, reason: string, isLoss: boolean): void => {
    if ((skipped.all += 1) <= maxSkipLines) console.error(`skipped /${printableEntryName(one)}: ${reason}`);
    if (isLoss) skipped.lost += 1;
  };
  const write = (disk: Disk): Promise<void> =>
    recursive
      ? extractTree(disk, name, draft, skip)
      : readFile(disk, name, (entry) => writeFile(draft, entry));
  try {
    await withBackupDiskFiles(from, write, interrupt.signal);
    if ((await lstat(draft).catch(() => undefined)) === undefined)
      throw new Error(`${local} was not written`);
    await rename(draft, local);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  if (skipped.all > maxSkipLines) console.error(`skipped ${skipped.all - maxSkipLines} more`);
  if (skipped.lost > 0)
    throw new Error(
      `${local} lacks ${skipped.lost} files whose paths are too long; pull a directory further down`,
    );
}

async function readFile(disk: Disk, name: string, write: (entry: Entry) => Promise<void>): Promise<void> {
  for await (const entry of readSubtree(disk, name)) {
    if (entry.type === 'directory')
      throw new UsageError(`/${printableEntryName(name)} is a directory; pass --recursive to pull it`);
    if (entry.type !== 'file')
      throw new Error(`/${printableEntryName(name)} is a device or a FIFO, and has no content`);
    await write(entry);
  }
}

async function isDirectory(target: string): Promise<boolean> {
  return (await stat(target).catch(() => undefined))?.isDirectory() === true;
}
