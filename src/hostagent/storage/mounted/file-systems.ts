import type { BlockDevices, Disk } from '../block/block-devices.ts';
import type { PoolRef } from '../driver.ts';
import type { DiskStreams } from './disk-streams.ts';

/** What differs between backends that give each volume a file system of its own. The rules are those of `BlockDevices`. */
export interface FileSystems extends Omit<BlockDevices, 'create' | 'map' | 'resize'> {
  /** An empty one. The size is for those that cannot be without. */
  create(pool: PoolRef, name: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<Disk>;
  /** The folder is there, and nothing is mounted on it. `unmap` follows when it has been unmounted. */
  mount(
    pool: PoolRef,
    disk: Disk,
    how: { readonly folder: string; readonly isTakeover: boolean },
    signal: AbortSignal,
  ): Promise<void>;
  readonly room: FixedSizes | Quotas;
  /** Absent where there are only files to send. */
  readonly streams?: DiskStreams;
}

interface Quotas {
  readonly kind: 'quotas';
  /** Undefined: as much as there is. */
  limit(pool: PoolRef, disk: Disk, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
}

export interface FixedSizes {
  readonly kind: 'sizes';
  /** The size that one gets for which this is asked. */
  choose(pool: PoolRef, sizeBytes?: number): number;
  /** Of one that is mounted. */
  read(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<number>;
  /** Of one that is mounted. False where the kernel does not allow that: it takes CAP_SYS_RESOURCE. */
  grow(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<boolean>;
  /** Of one that is not mounted, either way. Cut off, it may spoil it. */
  resize(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<void>;
}
