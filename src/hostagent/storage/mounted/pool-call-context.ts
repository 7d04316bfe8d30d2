import { join } from 'node:path';
import type { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { HostError } from '../../exec/host-error.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import type { Disk } from '../block/block-devices.ts';
import type { TreeDriverDeps } from '../content/trees.ts';
import type { PoolRef } from '../driver.ts';
import { volumesDirectory } from '../pool-files.ts';
import type { FileSystemBackend } from './file-system-backend.ts';

export interface MountedTools extends Omit<TreeDriverDeps, 'trees'> {
  /** Holds one directory per pool, in which its volumes are mounted. */
  readonly directory: string;
  readonly fileSystems: FileSystemBackend;
}

/** One driver call, with this process's state of each mount. */
export interface PoolCallContext extends MountedTools {
  readonly pool: PoolRef;
  readonly signal: AbortSignal;
  readonly report: ReportProgress;
  /** See `CloneOptions.onFixed`. */
  readonly onFixed?: () => void;
  readonly turns: KeyedMutex;
  /** The name that a replaced volume gets, instead of being deleted. */
  readonly keepAs?: string | undefined;
  /** The volumes that are attached and have this host's IDs, each with the capacity that was last ensured. */
  readonly attached: Map<string, { capacity?: string }>;
  /** The number of readers of each temporary mount. */
  readonly readers: Map<string, number>;
}

/** Exclusive access to one volume or image, with the pool's listing from when that access began. */
export interface LockedVolumeContext extends PoolCallContext {
  readonly disks: readonly Disk[];
}

const cleanupMs = 60_000;

export function directoryOf({ directory, pool }: PoolCallContext, name = ''): string {
  return join(directory, pool.name, volumesDirectory, name);
}

/** Replaces the signal, for work that must finish even if the call was cancelled. */
export function withoutCancellation<Work extends PoolCallContext>(work: Work): Work {
  return { ...work, signal: AbortSignal.timeout(cleanupMs) };
}

/** Lists the pool. Throws if the location holds another pool, or the pool's disk is absent. */
export async function listPoolDisks(work: PoolCallContext): Promise<LockedVolumeContext> {
  const { fileSystems, pool, signal } = work;
  const { mark, disks } = await fileSystems.list(pool, signal, 'recent');
  if (mark === pool.uid) return { ...work, disks };
  throw new HostError('NotFound', `looking for pool ${pool.name}: it is not at ${pool.source}`);
}

export function findDisk({ disks }: LockedVolumeContext, name: string): Disk | undefined {
  return disks.find((disk) => disk.name === name);
}

export function requireDisk(turn: LockedVolumeContext, name: string): Disk {
  const disk = findDisk(turn, name);
  if (disk !== undefined) return disk;
  throw new HostError('NotFound', `looking for ${name}: it is not in pool ${turn.pool.name}`);
}
