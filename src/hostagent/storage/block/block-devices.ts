import type { DiskUsage } from '../disk-usage.ts';
import type { ListingFreshness, PoolRef, PoolUsage, StorageStep } from '../driver.ts';
import type { ChangedRange } from '../change-tracked-snapshot.ts';

/**
 * The interface of a block storage backend. A pool is a flat set of independent, writable disks: volumes, snapshots, images
 * and drafts (disks still being written). A name has up to 300 lower-case letters, digits and `._-@`, and may start with a
 * dot. An interrupted `create` or `clone` leaves either a listed disk or debris that `removeLeftovers` deletes.
 */
export interface BlockDevices {
  /** Whether clones are instant. If so, an image is unpacked once and volumes are cloned from it. */
  areClonedAtOnce(pool: PoolRef): boolean;
  /** Whether an interrupted `clone` leaves either no disk or a complete, unmapped one. Such a clone needs no temporary name. */
  areClonesAtomic?(pool: PoolRef, use: { readonly isReplacement: boolean }): boolean;
  /** Called in every reconcile of every instance, so it must be cheap. By default the listing is current, not cached. */
  list(pool: PoolRef, signal: AbortSignal, freshness?: ListingFreshness): Promise<DiskListing>;
  measure(pool: PoolRef, signal: AbortSignal): Promise<PoolUsage>;
  measureDisk(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<DiskUsage>;
  /** Whether the space of removed disks is still being freed. Absent if the backend does not say. */
  isFreeing?(pool: PoolRef, signal: AbortSignal): Promise<boolean>;
  /** Applies a step to the whole pool. Callers unmap all disks before `closePool`, and remove them before `deletePool`. */
  apply(pool: PoolRef, step: PoolLifecycleAction, signal: AbortSignal): Promise<void>;
  /** False if new disks may hold old data instead of zeros. A VM's disk is then a file instead of a device. Default true. */
  canHoldRawDisks?(pool: PoolRef, signal: AbortSignal): Promise<boolean>;
  /**
   * Creates a disk, whose size is a multiple of 4 MiB. A raw disk (`isRawDisk`) is a device that a guest reads directly, so it
   * must be zeroed, as must any space that `resize` adds to it. Other disks need not be zeroed.
   */
  create(pool: PoolRef, name: string, sizeBytes: number, signal: AbortSignal): Promise<Disk>;
  /** Creates a point-in-time clone, even while `from` is being written to. */
  clone(pool: PoolRef, from: Disk, name: string, signal: AbortSignal, how?: CloneOptions): Promise<Disk>;
  /** Atomically renames an unmapped disk. In a shared pool, fails if the name exists. */
  rename(pool: PoolRef, disk: Disk, name: string, signal: AbortSignal): Promise<void>;
  /** Resizes a disk. If the disk is mapped, its device gets the new size too. */
  resize(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<void>;
  /** Atomically removes a disk that is not mapped here, but not its clones. Throws `InUse` if another member has it mapped. */
  remove(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** Maps the disk and returns its device path. Throws `InUse` if another member has it mapped, unless `isTakeover` is set. */
  map(pool: PoolRef, disk: Disk, how: { readonly isTakeover: boolean }, signal: AbortSignal): Promise<string>;
  /**
   * For the target of a live migration: maps a disk while the source member (the holder) still has it mapped. Only one member
   * can join, and a takeover fences both. Once the holder has unmapped the disk, `map` makes this member the holder and keeps
   * the device; until then, `map` throws `InUse` and leaves the device open. Absent if the pool is not shared.
   */
  join?(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<string>;
  /** Unmaps the disk. Succeeds if it is not mapped or another member took it over. Throws `Busy` while its device is open. */
  unmap(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** Throws `Busy` while the device is open. Backends whose `remove` also unmaps define this, and callers then skip `unmap`. */
  requireUnused?(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** Returns undefined if this pool cannot tell which blocks have changed. */
  trackChanges?(pool: PoolRef, volume: Disk, signal: AbortSignal): ChangeTracker | undefined;
}

/** The changes of one volume. See `ChangeTrackedSnapshot`. */
export interface ChangeTracker {
  list(snapshot: DiskWithChangeBaseline, baseline: string | undefined): AsyncIterable<ChangedRange>;
  keep?(snapshot: DiskWithChangeBaseline, baseline: string): Promise<void>;
  /** Removes a baseline or a mark, if it exists. */
  drop?(name: string): Promise<void>;
}

export interface DiskWithChangeBaseline extends Disk {
  /** See `CloneOptions.mark`. */
  readonly mark: string;
}

export interface CloneOptions {
  /** A backend that cannot compare its clones keeps the present state of `from` under this name, until it is dropped. */
  readonly mark?: string | undefined;
  /** The clone is a snapshot and will never be written to, so it keeps the content that `from` has now. */
  readonly isFinal?: boolean;
  /** A backend that copies slowly calls this as soon as later writes to `from` can no longer reach the clone. */
  readonly onFixed?: (() => void) | undefined;
}

export type PoolLifecycleAction = Extract<
  StorageStep,
  { action: 'closePool' | 'createPool' | 'deletePool' | 'openPool' | 'removeLeftovers' }
>;

export interface DiskListing {
  /** The UID of the StoragePool that this storage is marked with. Absent if no usable pool is there. */
  readonly mark?: string;
  readonly disks: readonly Disk[];
  /** Whether interrupted operations have left debris that is not listed in `disks`. */
  readonly hasLeftovers?: boolean;
}

export interface Disk {
  readonly name: string;
  /** The backend's own name for the disk. */
  readonly id: string;
  /** The process that served the disk's device has exited. `map` creates a new device once the old one is closed. */
  readonly isSevered?: true;
  /** For a VM or block volume: the raw disk that is paired with this disk's file system. Backends neither set nor read it. */
  readonly raw?: Disk;
}
