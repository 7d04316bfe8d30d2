import { join, dirname } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import type { IdMap } from '../exec/id-map.ts';
import type { PoolRef } from './driver.ts';
import { poolMarkerFile, volumesDirectory, volumesOf, type PoolFiles } from './pool-files.ts';

export interface PoolTools {
  readonly files: PoolFiles;
}

// This file holds the pool's UID while the pool is being created or removed, so that either can be resumed.
const claimFile = `${poolMarkerFile}.new`;
// A freshly formatted disk has this directory.
const fileSystemsOwn = 'lost+found';

// Fails if another pool has claimed the directory first. An empty claim file is left from an interrupted claim.
const claimScript = '[ -s "$1" ] || rm -f -- "$1"; set -C; printf %s "$2" >"$1" && sync -- "$1"';

// Renames the marker back to the claim first, so that an interrupted removal can be resumed.
const removalScript = `
cd -- "$1" || exit
[ ! -e ${poolMarkerFile} ] || mv ${poolMarkerFile} ${claimFile} || exit
[ ! -e ${volumesDirectory} ] || rmdir ${volumesDirectory} || { mv ${claimFile} ${poolMarkerFile}; exit 1; }
rm -f ${claimFile}
cd /
[ "$2" != keep ] || exit 0
# The directory is kept if it has other content, or if it is a mount point.
rmdir -- "$1" 2>/dev/null || :
`;

/** The `stat` format for a directory's mode, owner, group and path. */
const barrierFormat = '%a %u %g %n';

export async function createPool(
  { files, idMap }: PoolTools & { readonly idMap: IdMap },
  pool: PoolRef,
  signal: AbortSignal,
): Promise<void> {
  const { name, source, uid } = pool;
  const { mark } = await files.look(pool, signal);
  if (mark === uid) return;
  if (mark !== undefined) throw new HostError('InUse', `using ${source}: it belongs to another pool`);
  if (pool.settings?.dir?.requiresSource !== true) await files.run('mkdir', ['-p', '--', source], signal);
  else if ((await files.run('sh', ['-c', '[ -d "$1" ] || echo missing', 'look', source], signal)) !== '')
    throw new HostError(
      'NotSupported',
      `using ${source} for pool ${name}: the directory does not exist; create it first`,
    );
  await claim(files, pool, signal);
  await files.run('mkdir', ['-p', '--', volumesOf(pool)], signal);
  await allowDirectoryTraversal(files, pool, signal);
  const directories = ancestorsOf(volumesOf(pool));
  const owners = await files.run('stat', [`--format=${barrierFormat}`, '--', ...directories], signal);
  const someRoot = idMap.base + idMap.count - 1; // an ID that owns no directory
  const barrier = findBarrier(owners.trim().split('\n'), someRoot);
  if (barrier !== undefined) {
    throw new HostError(
      'NotSupported',
      `using ${source} for pool ${name}: containers run as user ${idMap.base} and cannot traverse ` +
        `${barrier}; run "chmod o+x ${barrier}"`,
    );
  }
  await files.run('mv', ['-T', '--', join(source, claimFile), join(source, poolMarkerFile)], signal);
}

/**
 * Each container's root is a different user, and must traverse these directories to reach its volume. Other users cannot
 * list them, and each volume's directory admits only its own root, because it may contain setuid files.
 */
export async function allowDirectoryTraversal(
  files: PoolFiles,
  pool: PoolRef,
  signal: AbortSignal,
): Promise<void> {
  await files.run('chmod', ['711', '--', pool.source, volumesOf(pool)], signal);
}

/** Claims an empty directory, or resumes the claim of an earlier attempt. */
async function claim(files: PoolFiles, pool: PoolRef, signal: AbortSignal): Promise<void> {
  const { name, source, uid } = pool;
  const path = join(source, claimFile);
  const entries = await files.list(source, signal);
  if (entries.includes(claimFile)) {
    const owner = await files.run('cat', ['--', path], signal);
    if (owner === uid) return;
    if (owner !== '') {
      throw new HostError('InUse', `using ${source} for pool ${name}: another pool is being created there`);
    }
  }
  const others = entries.filter((entry) => ![claimFile, fileSystemsOwn, volumesDirectory].includes(entry));
  if (others.length > 0 || (await files.list(volumesOf(pool), signal)).length > 0) {
    throw new HostError('InUse', `using ${source} for pool ${name}: the directory is not empty`);
  }
  await files.run('sh', ['-c', claimScript, 'claim', path, uid], signal);
}

/** Removes only Muster's files, and keeps the directory if it contains anything else. */
export async function deletePool({ files }: PoolTools, pool: PoolRef, signal: AbortSignal): Promise<void> {
  const { name, source, uid } = pool;
  const { mark, entries } = await files.look(pool, signal);
  if (entries.length > 0 && mark === uid) {
    throw new HostError('InUse', `deleting pool ${name}: it contains ${entries.slice(0, 5).join(', ')}`);
  }
  if (mark !== uid && !(await isClaimed(files, pool, signal))) return;
  const directory = pool.settings?.dir?.requiresSource === true ? 'keep' : 'remove';
  await files.run('sh', ['-c', removalScript, 'remove', source, directory], signal);
}

/** Whether the pool is partly created or partly removed. */
async function isClaimed(files: PoolFiles, { source, uid }: PoolRef, signal: AbortSignal): Promise<boolean> {
  if (!(await files.list(source, signal)).includes(claimFile)) return false;
  return (await files.run('cat', ['--', join(source, claimFile)], signal)) === uid;
}

/**
 * Returns the first of these directories that a process with this user and group ID cannot traverse. A
 * container's root must reach its root file system with its own permissions.
 */
function findBarrier(lines: readonly string[], id: number): string | undefined {
  const barrier = lines.map(parseDirectory).find((directory) => !mayPass(directory, id));
  return barrier?.path;
}

/** Returns the ancestors from the root downwards, without `path` itself. */
function ancestorsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === path ? [] : [...ancestorsOf(parent), parent];
}

interface Directory {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly path: string;
}

function parseDirectory(line: string): Directory {
  const [mode = '', uid = '', gid = '', ...path] = line.split(' ');
  return { mode: Number.parseInt(mode, 8), uid: Number(uid), gid: Number(gid), path: path.join(' ') };
}

function mayPass({ mode, uid, gid }: Directory, id: number): boolean {
  if (uid === id) return (mode & 0o100) !== 0;
  return (mode & (gid === id ? 0o010 : 0o001)) !== 0;
}
