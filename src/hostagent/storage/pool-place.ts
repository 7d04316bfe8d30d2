import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import type { IdMap } from '../id-map.ts';
import type { PoolRef } from './driver.ts';
import { ancestorsOf, barrierFormat, findBarrier } from './find-barrier.ts';
import { markFile, volumesDirectory, volumesOf, type PoolFiles } from './pool-files.ts';

export interface PoolTools {
  readonly files: PoolFiles;
}

// Holds the uid of the pool while it is being made or removed. What it names may be finished, or taken away.
const claimFile = `${markFile}.new`;
// A disk that was just formatted has one.
const fileSystemsOwn = 'lost+found';

// Fails when somebody else was first. An empty one was cut off before it said whose it is.
const claimScript = '[ -s "$1" ] || rm -f -- "$1"; set -C; printf %s "$2" >"$1" && sync -- "$1"';

// From the mark back to the claim, so that a removal that is cut off can be taken up again.
const removalScript = `
cd -- "$1" || exit
[ ! -e ${markFile} ] || mv ${markFile} ${claimFile} || exit
[ ! -e ${volumesDirectory} ] || rmdir ${volumesDirectory} || { mv ${claimFile} ${markFile}; exit 1; }
rm -f ${claimFile}
cd /
# It stays when somebody put something into it, or when it is where a disk is mounted.
rmdir -- "$1" 2>/dev/null || :
`;

export async function createPool(
  { files, idMap }: PoolTools & { readonly idMap: IdMap },
  pool: PoolRef,
  signal: AbortSignal,
): Promise<void> {
  const { name, source, uid } = pool;
  const { mark } = await files.look(pool, signal);
  if (mark === uid) return;
  if (mark !== undefined) throw new HostError('InUse', `using ${source}: it belongs to another pool`);
  await files.run('mkdir', ['-p', '--', source], signal);
  await claim(files, pool, signal);
  await files.run('mkdir', ['-p', '--', volumesOf(pool)], signal);
  await letPass(files, pool, signal);
  const directories = ancestorsOf(volumesOf(pool));
  const owners = await files.run('stat', [`--format=${barrierFormat}`, '--', ...directories], signal);
  const someRoot = idMap.base + idMap.count - 1; // no directory belongs to it
  const barrier = findBarrier(owners.trim().split('\n'), someRoot);
  if (barrier !== undefined) {
    throw new HostError(
      'NotSupported',
      `using ${source} for pool ${name}: containers run as user ${idMap.base} and cannot traverse ` +
        `${barrier}; run "chmod o+x ${barrier}"`,
    );
  }
  await files.run('mv', ['-T', '--', join(source, claimFile), join(source, markFile)], signal);
}

/**
 * Each container's root is another user and has to pass on the way to its own volume. Nobody may list what there is,
 * and the directory of each volume lets nobody in but its own root: files may carry set-user-id bits.
 */
export async function letPass(files: PoolFiles, pool: PoolRef, signal: AbortSignal): Promise<void> {
  await files.run('chmod', ['711', '--', pool.source, volumesOf(pool)], signal);
}

/** Takes an empty directory, or goes on with what an earlier try has taken. */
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

/** Takes only what is ours, and leaves the directory itself when somebody put something into it. */
export async function deletePool({ files }: PoolTools, pool: PoolRef, signal: AbortSignal): Promise<void> {
  const { name, source, uid } = pool;
  const { mark, entries } = await files.look(pool, signal);
  if (entries.length > 0 && mark === uid) {
    throw new HostError('InUse', `deleting pool ${name}: it contains ${entries.slice(0, 5).join(', ')}`);
  }
  if (mark !== uid && !(await isClaimed(files, pool, signal))) return;
  await files.run('sh', ['-c', removalScript, 'remove', source], signal);
}

/** Whether it is half made, or half removed. */
async function isClaimed(files: PoolFiles, { source, uid }: PoolRef, signal: AbortSignal): Promise<boolean> {
  if (!(await files.list(source, signal)).includes(claimFile)) return false;
  return (await files.run('cat', ['--', join(source, claimFile)], signal)) === uid;
}
