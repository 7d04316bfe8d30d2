import type { Freshness, PoolRef, PoolUsage, StorageStep } from '../driver.ts';

/**
 * The interface of a block storage backend. A pool is a flat set of independent, writable disks: volumes, snapshots,
 * images and drafts. A name has up to 300 lower-case letters, digits and `._-@`, and may start with a dot. An
 * interrupted `create` or `clone` leaves either a listed disk or a leftover.
 */
export interface BlockDevices {
  /** Whether clones are instant. If so, an image is unpacked once and volumes are cloned from it. */
  areClonedAtOnce(pool: PoolRef): boolean;
  /** Whether an interrupted `clone` leaves either no disk or a complete, unmapped one. Such a clone needs no temporary name. */
  areClonesAtomic?(pool: PoolRef, use: { readonly isReplacement: boolean }): boolean;
  /** Called in every reconcile of every instance, so it must be cheap. By default the listing is current, not cached. */
  list(pool: PoolRef, signal: AbortSignal, freshness?: Freshness): Promise<DiskListing>;
  measure(pool: PoolRef, signal: AbortSignal): Promise<PoolUsage>;
  /** No disk is mapped at `closePool`, and none is listed at `deletePool`. */
  apply(pool: PoolRef, step: PoolStep, signal: AbortSignal): Promise<void>;
  /** False if the pool cannot guarantee the zeros of a raw disk. Its VMs then get a file. The default is true. */
  canHoldRawDisks?(pool: PoolRef, signal: AbortSignal): Promise<boolean>;
  /**
   * Sizes are multiples of 4 MiB. A guest reads a raw disk (see `isRawDisk`) directly, so that must hold only zeros, also in the part
   * that `resize` adds. Other disks need not be zeroed.
   */
  create(pool: PoolRef, name: string, sizeBytes: number, signal: AbortSignal): Promise<Disk>;
  /** Creates a point-in-time clone, even while `from` is being written to. */
  clone(pool: PoolRef, from: Disk, name: string, signal: AbortSignal, how?: Cloning): Promise<Disk>;
  /** Atomically renames an unmapped disk. In a shared pool, fails if the name exists. */
  rename(pool: PoolRef, disk: Disk, name: string, signal: AbortSignal): Promise<void>;
  /** Works on a mapped disk too, whose device then has the new size. */
  resize(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<void>;
  /** Removes a disk that is not mapped here, and never leaves a part of it under its name. Its clones stay. Throws `InUse` while another member has it. */
  remove(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** Returns the device's path, which is stable while it is mapped. Throws `InUse` while another member has it: see `attachVolume`. */
  map(pool: PoolRef, disk: Disk, how: { readonly isTakeover: boolean }, signal: AbortSignal): Promise<string>;
  /**
   * For the target of a live move: maps a disk that another member holds, as its second and last client. A
   * takeover fences both. Once the holder has unmapped it, `map` makes this member the holder and keeps the
   * device; until then, `map` throws `InUse` and leaves the device open. Absent if the pool is not shared.
   */
  join?(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<string>;
  /** Succeeds if the disk is not mapped or was taken over. Throws `Busy` while its device is open. */
  unmap(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** Throws `Busy` like `unmap`, and replaces it before `remove`. Present if `remove` also unmaps the disk. */
  requireUnused?(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
}

export interface Cloning {
  /** The clone becomes a snapshot without further changes, so it always has the content that `from` has now. */
  readonly isFinal?: boolean;
}

export type PoolStep = Extract<
  StorageStep,
  { action: 'closePool' | 'createPool' | 'deletePool' | 'openPool' | 'removeLeftovers' }
>;

export interface DiskListing {
  /** The uid of the usable pool at this location. */
  readonly mark?: string;
  readonly disks: readonly Disk[];
  /** Whether the backend has leftovers that are not disks. */
  readonly hasLeftovers?: boolean;
}

export interface Disk {
  readonly name: string;
  /** The backend's own name for the disk. */
  readonly id: string;
  /** The disk is mapped, but its client has exited. `map` creates a new device once the old one is closed. */
  readonly isSevered?: true;
  /** The raw disk of a VM or block volume, which belongs to this file system. Backends neither set nor read it. */
  readonly raw?: Disk;
}
