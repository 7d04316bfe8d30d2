import type { BlockDevices, Disk } from '../block/block-devices.ts';
import type { PoolRef } from '../driver.ts';
import type { DiskStreams } from './disk-streams.ts';

/** The interface of a backend that gives each volume its own file system. The rules of `BlockDevices` apply. */
export interface FileSystemBackend extends Omit<
  BlockDevices,
  'canHoldRawDisks' | 'create' | 'map' | 'resize'
> {
  /** Creates an empty file system. The size applies only to backends that need one. */
  create(pool: PoolRef, name: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<Disk>;
  /** Mounts on an existing directory that has no mount. `unmap` is called after the unmount. */
  mount(
    pool: PoolRef,
    disk: Disk,
    how: { readonly directory: string; readonly isTakeover: boolean },
    signal: AbortSignal,
  ): Promise<void>;
  readonly capacity: FixedSizeOperations | Quotas;
  /** Absent if the backend can send only files. */
  readonly streams?: DiskStreams;
  /** Absent if the disk of a VM can only be a file. */
  readonly raw?: RawDevices;
}

/** Raw disks are listed, cloned, renamed and removed like the file systems. */
export type RawDevices = Pick<BlockDevices, 'canHoldRawDisks' | 'create' | 'map' | 'resize' | 'unmap'>;

interface Quotas {
  readonly kind: 'quotas';
  /** Undefined removes the limit. */
  limit(pool: PoolRef, disk: Disk, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
}

export interface FixedSizeOperations {
  readonly kind: 'sizes';
  /** Returns the actual size for a requested one. */
  choose(pool: PoolRef, sizeBytes?: number): number;
  /** Returns the size of a mounted file system. */
  read(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<number>;
  /** Grows a mounted file system. Returns false without CAP_SYS_RESOURCE. */
  grow(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<boolean>;
  /** Grows or shrinks an unmounted file system. An interruption may corrupt it. */
  resize(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<void>;
}
