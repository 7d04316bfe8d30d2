import type { Readable } from 'node:stream';
import type { DiskSpace as SpaceUsage } from '../../../api/storage/disk-space.ts';
import type { StoredImage } from '../../image/image-store.ts';
import type { JobRequest, ReportProgress } from '../../shared/jobs.ts';
import type {
  ArchiveMode,
  ListingFreshness,
  PoolUsage,
  SnapshotRef,
  StorageStep,
  VolumeOrigin,
  VolumeSpec,
  VolumeWriters,
} from '../../storage/driver.ts';
import type { DiskSpace } from '../../storage/file-system-size-for-disk-file.ts';
import type { OfferedImage } from '../../storage/offered-disks.ts';
import type { RemoteSource } from './remote-source.ts';
import type { ReceiveVolumeRequest } from '../../storage/transfer/volume-transfer.ts';
import type { InstanceStartLock } from '../start/instance-start-lock.ts';
import type { ProgressAmount } from '../../../api/byte-progress.ts';

/** The root disks in this host's pools. A volume is named after the instance's ID: see `volumeName`. */
export interface InstanceDisks {
  readonly gate: InstanceStartLock;
  /** Attaches the disk and returns its root file system's path, or undefined if it does not exist. */
  find(pool: string, volume: string, signal: AbortSignal): Promise<string | undefined>;
  /** Attaches a disk that another member holds. That member must have been fenced. */
  takeOver(pool: string, volume: string, signal: AbortSignal): Promise<void>;
  /** See `StorageDriver.join`. */
  join(pool: string, volume: string, signal: AbortSignal): Promise<string>;
  /** Detaches the disk until the next `find`. */
  detach(pool: string, volume: string, signal: AbortSignal): Promise<void>;
  findImage(digest: string): Promise<StoredImage | undefined>;
  /** Returns the content that a restore is streaming to the object with this UID. */
  findOffered(uid: string | undefined): OfferedImage | undefined;
  /** Creates the disk in a job, and returns the progress. */
  create(
    pool: string,
    volume: string,
    from: DiskOrigin,
    shape?: Pick<VolumeSpec, 'disk' | 'idCount' | 'isShared' | 'sizeBytes'>,
  ): string;
  /** Runs one pass of a transfer. Call it from a job. */
  receive(
    pool: string,
    reception: ReceiveVolumeRequest,
    signal: AbortSignal,
    report: ReportProgress,
  ): Promise<void>;
  /** Copies a volume and its snapshots to another local pool in a job, and returns the progress. A failed copy is removed. */
  copyToPool(volume: string, copy: PoolCopy, request: Omit<SnapshotRequest, 'around'>): string;
  /**
   * Removes the spare copy that a move has left in this pool, in a job that does not block work on the volume itself.
   * Returns the progress, or undefined once the copy or its pool is gone. Throws if the last attempt failed.
   */
  removeSpare(volume: string, pool: string, wake: () => void): string | undefined;
  isRemovingSpare(volume: string): boolean;
  /** Whether a job is working on the volume. */
  isBusy(volume: string): boolean;
  limit(pool: string, volume: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
  /** Makes space for a VM's root disk. Containers do not need this. */
  ensureSpace(
    pool: string,
    volume: string,
    capacity: DiskSpace | undefined,
    signal: AbortSignal,
  ): Promise<void>;
  /** Grows a block volume. */
  grow(pool: string, volume: string, sizeBytes: number, signal: AbortSignal): Promise<void>;
  /** Also cancels its creation. `pool` limits the search, if it is known. */
  remove(
    volume: string,
    pool: string | undefined,
    signal: AbortSignal,
    scope?: RemovalScope,
  ): Promise<DiskRemoval>;
  /** Whether the pool has the volume. Does not attach it. */
  has(pool: string, volume: string, signal: AbortSignal): Promise<boolean>;
  /** Returns the names of the pool's volumes. */
  list(pool: string, signal: AbortSignal, freshness: ListingFreshness): Promise<readonly string[]>;
  /** Returns the reachable pool that has the volume. */
  locate(volume: string, signal: AbortSignal): Promise<string | undefined>;
  measure(pool: string, signal: AbortSignal): Promise<PoolUsage>;
  /** See `StorageDriver.measureVolume`. */
  measureVolume(pool: string, volume: string, signal: AbortSignal): Promise<number>;
  /** Returns the usage of an attached disk, or undefined if its pool does not report that. */
  readSpace(path: string): Promise<SpaceUsage | undefined>;
  /** Waits until `measure` shows the space of earlier deletions. */
  releaseSpace(pool: string, signal: AbortSignal): Promise<void>;
  isShared(pool: string): Promise<boolean>;
  /** Whether this host has created the pool, even if it is now missing. */
  isPoolMade(pool: string): Promise<boolean>;
  listSnapshots(pool: string, volume: string, signal: AbortSignal): Promise<readonly string[]>;
  hasSnapshot(pool: string, snapshot: SnapshotRef, signal: AbortSignal): Promise<boolean>;
  /** Takes, restores or deletes a snapshot, or rebuilds or renames the volume, in a job. Returns the progress. */
  changeSnapshot(pool: string, step: SnapshotStep, request: SnapshotRequest): string;
  /** Starts one job on all these volumes, and returns its progress. The work gets a function that takes one snapshot. */
  takeSnapshots(
    volumes: readonly string[],
    request: Omit<JobRequest, 'alsoOn' | 'on'>,
    work: (
      take: (pool: string, snapshot: SnapshotRef, writers: VolumeWriters) => Promise<void>,
      signal: AbortSignal,
    ) => Promise<void>,
  ): string;
  /** Returns the progress of a restore or rebuild, or undefined. These finish even if the request is withdrawn. */
  findReplacement(volume: string): string | undefined;
  /** Cancels the volume's job. */
  giveUp(volume: string): Promise<void>;
  /** Returns the progress of the volume's current job, if it has this description. */
  findProgress(volume: string, doing: string): string | undefined;
  /** Returns how many bytes the volume's current job has copied. */
  findBytes(volume: string): ProgressAmount | undefined;
  /** Whether the volume's current job has this description. */
  isAtWork(volume: string, doing: string): boolean;
  /** Packs a snapshot's root file system: see `StorageDriver.pack`. */
  packSnapshot(
    pool: string,
    snapshot: SnapshotRef,
    signal: AbortSignal,
    packing?: ArchiveMode,
  ): Promise<Readable>;
  /** Returns the volumes of all instances that have had this name. */
  listOf(hostName: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Returns the names of all instances with a disk in a reachable pool. */
  listOwners(signal: AbortSignal): Promise<readonly string[]>;
}

/** A snapshot may be in another pool of this host, or on another member. */
export type DiskOrigin =
  | RemoteOrigin
  | Exclude<VolumeOrigin, { kind: 'snapshot' }>
  | (SnapshotRef & { readonly kind: 'snapshot'; readonly pool: string });

export interface RemoteOrigin {
  readonly kind: 'remote';
  readonly open: () => Omit<RemoteSource, 'machine'>;
}

interface PoolCopy extends Pick<ReceiveVolumeRequest, 'disk' | 'isLimited' | 'sizeBytes'> {
  readonly from: string;
  readonly to: string;
}

export interface SnapshotRequest extends Omit<JobRequest, 'on'> {
  /** Runs after the work as part of the same job, so it is complete when the job has ended. */
  readonly after?: () => Promise<void>;
  /** The size of the disk that the step creates, if it has one. */
  readonly sizeBytes?: number | undefined;
  /** Wraps the work with setup and cleanup. */
  readonly around?: (work: () => Promise<void>, signal: AbortSignal) => Promise<void>;
}

export type SnapshotStep = Extract<StorageStep, { volume: string }>;

export interface RemovalScope {
  /** Deletes the volume for the whole cluster. Otherwise a shared volume is only detached, because another member may own it. */
  readonly isForAll: boolean;
  /** The volume's current holder is no longer a member. */
  readonly isUnusedByOtherMembers?: boolean;
  /** Deletes the volume even if it is in the trash. Any other removal leaves such a volume alone. */
  readonly isPurge?: boolean;
}

/** `Unreachable`: a pool that may contain the disk cannot be read now. */
export type DiskRemoval = 'Done' | 'UnderWay' | 'Unreachable';

export const creatingDiskMessage = 'creating its disk';
