import { basename, dirname, join } from 'node:path';
import { stallTimeoutMs } from '../../exec/command.ts';
import { isHostError } from '../../exec/host-error.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolRef, StorageDriver } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { receiveTree } from '../transfer/receive-tree.ts';
import { sendTree } from '../transfer/send-tree.ts';
import { waitForRelease } from '../release-space.ts';
import { createTreeDriver } from '../tree-driver.ts';
import type { TreeDriverDeps, DirectoryTreeBackend } from '../content/trees.ts';
import { classifyPoolSource } from '../backing-store.ts';
import { createBtrfsDisks } from './btrfs-disks.ts';
import { createBtrfsStreams } from './btrfs-streams.ts';
import { openSubvolume } from './open-subvolume.ts';

export interface BtrfsDriverDeps extends Omit<TreeDriverDeps, 'trees'> {
  /** Holds the mount points of pools on a disk or in a file. */
  readonly directory: string;
}

// A container's root may create nested subvolumes, which must be deleted first. A read-only subvolume blocks the
// deletion of those inside it, and btrfs, unlike rm, rejects paths over 4096 bytes. find ignores the exit codes
// of its commands, so the final rm determines the result, and also removes ordinary files.
const removalScript = `
[ -e "$1" ] || exit 0
find "$1" -inum 256 -type d -execdir btrfs property set -f -ts {} ro false ';'
"$2" clear-flags "$1"
find "$1" -depth -inum 256 -type d ! -exec "$2" delete-subvolume {} ';' -execdir rm -rf --one-file-system {} ';'
exec rm -rf --one-file-system -- "$1"
`;

// Disables copy-on-write for VM disks: random writes fragment a file, and replaced extents still count towards quotas. `+C`
// works only on empty files, so it is set on their directory. It also disables compression, so compressed pools skip it.
const noCowScript =
  'findmnt --noheadings --output OPTIONS --target "$1" | grep -q compress || exec chattr +C -- "$1"';

// Quotas add a small cost to each write, so they are enabled only with the first limit.
const limitScript = `
btrfs qgroup show -- "$1" >/dev/null 2>&1 || {
  [ "$2" != none ] || exit 0
  btrfs quota enable "$1" && btrfs quota rescan -w "$1" >/dev/null || exit
}
exec btrfs qgroup limit "$2" "$1"
`;

// The commit wakes the cleaner, which otherwise sleeps for 30 s. Its work shows after the next commit.
const freeingScript = 'btrfs -q filesystem sync "$1"; btrfs subvolume list -d "$1"';

// btrfs fails on very long paths, which must not keep a disk from being measured.
const usageScript = 'btrfs filesystem du -s --raw -- "$1" 2>/dev/null || :';

/**
 * Volumes are subvolumes, so copies are instant and share their data. Files are stored with the IDs that the
 * container sees, so a copy needs no shifting; the container uses an idmapped mount.
 */
export function createBtrfsDriver(deps: BtrfsDriverDeps): StorageDriver {
  const { directory, files } = deps;
  const tools = { ...deps, trees: createSubvolumes(files), streams: createBtrfsStreams(files) };
  const volumes = createTreeDriver(tools);
  const disks = createBtrfsDisks(files);
  const mounted = (pool: PoolRef): PoolRef =>
    classifyPoolSource(pool.source) === 'folder' ? pool : { ...pool, source: join(directory, pool.name) };
  /**
   * Unmounts a pool whose file system the kernel has aborted. The pool is then missing, and the next reconcile mounts it again.
   */
  const drop = (pool: PoolRef, signal: AbortSignal): Promise<void> =>
    disks.dropIfAborted(pool, mounted(pool).source, signal).catch(() => undefined);
  const orDrop = <T>(pool: PoolRef, work: Promise<T>, signal: AbortSignal): Promise<T> =>
    work.catch(async (error: unknown) => {
      if (isHostError(error, 'CommandFailed', 'NoSpace')) await drop(pool, signal);
      throw error;
    });
  return {
    name: 'btrfs',
    defaultSource: (own, name) => join(own, `${name}.img`),
    observe: (pool, signal) => orDrop(pool, volumes.observe(mounted(pool), signal), signal),
    async measure(pool, signal) {
      const usage = await volumes.measure(mounted(pool), signal);
      // Also checks for an aborted file system here: starting an instance makes no write that would reveal the abort.
      if (usage.health?.faults?.[0] !== undefined) await drop(pool, signal);
      return usage;
    },
    measureVolume: (pool, ...rest) => volumes.measureVolume(mounted(pool), ...rest),
    grow: (pool, sizeBytes, signal) => disks.grow(pool, mounted(pool).source, sizeBytes, signal),
    pack: (pool, ...rest) => volumes.pack(mounted(pool), ...rest),
    openTracked: (pool, ...rest) => openSubvolume(tools, mounted(pool), ...rest),
    send: (pool, sending, signal) => sendTree(tools, mounted(pool), sending, signal),
    receive: (pool, reception, signal, report) =>
      orDrop(pool, receiveTree(tools, mounted(pool), reception, signal, report), signal),
    async apply(pool, step, signal, report) {
      const place = mounted(pool);
      if (step.action === 'createPool') await disks.make(pool, place.source, step.sizeBytes, signal);
      if (step.action === 'openPool' || step.action === 'deletePool') {
        await disks.mount(pool, place.source, signal);
      }
      if (step.action === 'releaseSpace') {
        const isFreeing = async (): Promise<boolean> =>
          (await files.run('sh', ['-ec', freeingScript, 'freeing', place.source], signal, stallTimeoutMs)) !==
          '';
        await waitForRelease({ ...deps, measure: () => volumes.measure(place, signal), isFreeing }, signal);
      }
      await orDrop(pool, volumes.apply(place, step, signal, report), signal);
      if (step.action === 'deletePool') await disks.remove(pool, place.source, signal);
    },
  };
}

function createSubvolumes(files: PoolFiles): DirectoryTreeBackend {
  async function removeAtOnce(directory: string, signal: AbortSignal): Promise<boolean> {
    try {
      await files.run(diskProgram, ['delete-subvolume', directory], signal, stallTimeoutMs);
      return true;
    } catch (error) {
      if (isHostError(error, 'CommandFailed')) return false;
      throw error;
    }
  }
  return {
    areCopiedAtOnce: true,
    hasSubvolumes: true,
    rootOf: () => 0,
    async make(directory, signal, isForDisk = false) {
      await files.run('btrfs', ['subvolume', 'create', '--', directory], signal);
      await files.run('chmod', ['700', '--', directory], signal);
      if (isForDisk) await files.run('sh', ['-c', noCowScript, 'nocow', directory], signal);
    },
    async copy(from, directory, _own, signal) {
      await files.run(
        diskProgram,
        ['snapshot', from, dirname(directory), basename(directory)],
        signal,
        stallTimeoutMs,
      );
    },
    async limit(directory, sizeBytes, signal) {
      const size = sizeBytes === undefined ? 'none' : `${sizeBytes}`;
      await files.run('sh', ['-c', limitScript, 'limit', directory, size], signal, stallTimeoutMs);
    },
    async measureOwn(directory, signal) {
      const table = await files.run('sh', ['-c', usageScript, 'usage', directory], signal, stallTimeoutMs);
      return Number(/^ *\d+ +(\d+)/m.exec(table)?.[1] ?? Infinity);
    },
    removeAtOnce,
    async remove(directory, signal) {
      if (!(await removeAtOnce(directory, signal)))
        await files.run(
          'sh',
          ['-c', removalScript, 'remove', directory, diskProgram],
          signal,
          stallTimeoutMs,
        );
    },
  };
}
