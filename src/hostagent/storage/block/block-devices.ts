import type { PoolRef, PoolUsage, StorageStep } from '../driver.ts';

/**
 * What differs between backends that keep disks. A pool is a flat set of them: volumes, snapshots, images and drafts are all
 * disks that can be written to, and none needs another. A name has up to 300 small letters, digits and `._-@`, and may begin
 * with a dot. What `create` and `clone` leave when they are cut off is listed under its name, or is a leftover.
 */
export interface BlockDevices {
  /** If so, images are unpacked once, and volumes are clones of that. */
  areClonedAtOnce(pool: PoolRef): boolean;
  /** Asked in each pass over each instance, so it has to be cheap. */
  list(pool: PoolRef, signal: AbortSignal): Promise<DiskListing>;
  measure(pool: PoolRef, signal: AbortSignal): Promise<PoolUsage>;
  /** No disk is mapped at `closePool`, and none is listed at `deletePool`. */
  apply(pool: PoolRef, step: PoolStep, signal: AbortSignal): Promise<void>;
  /** Sizes are multiples of 4 MiB. It need not hold zeros. */
  create(pool: PoolRef, name: string, sizeBytes: number, signal: AbortSignal): Promise<Disk>;
  /** Of one moment, also while `from` is mounted and written to. */
  clone(pool: PoolRef, from: Disk, name: string, signal: AbortSignal): Promise<Disk>;
  /** In one step, of one that is not mapped. In a shared pool it fails when the name is taken. */
  rename(pool: PoolRef, disk: Disk, name: string, signal: AbortSignal): Promise<void>;
  /** Also of one that is mapped, whose device has the new size afterwards. */
  resize(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal): Promise<void>;
  /** Of one that is not mapped here; `InUse` while another member has it. The name goes first, and its clones stay. */
  remove(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
  /** The path of its device, the same one while it is mapped. `InUse` while another member has it: see `attachVolume`. */
  map(pool: PoolRef, disk: Disk, how: { readonly isTakeover: boolean }, signal: AbortSignal): Promise<string>;
  /** Also of one that is not mapped, or was taken over. `Busy` while its device is open, as by the mount of a container. */
  unmap(pool: PoolRef, disk: Disk, signal: AbortSignal): Promise<void>;
}

export type PoolStep = Extract<
  StorageStep,
  { action: 'closePool' | 'createPool' | 'deletePool' | 'openPool' | 'removeLeftovers' }
>;

export interface DiskListing {
  /** The uid of the pool that is in this place, and ready for use. */
  readonly mark?: string;
  readonly disks: readonly Disk[];
  /** Of the backend's own, which are no disks. */
  readonly hasLeftovers?: boolean;
}

export interface Disk {
  readonly name: string;
  /** What the backend calls it. */
  readonly id: string;
  /** It is mapped, and nothing answers for its device any more. `map` makes a new one, once nothing has the old one open. */
  readonly isSevered?: true;
}
