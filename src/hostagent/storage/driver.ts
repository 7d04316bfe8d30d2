import type { Readable } from 'node:stream';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import type { KnownRange } from '../../api/storage/known-range.ts';
import type { Extent } from '../../base/tar/read-extents.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import type {
  CrossClusterSnapshotSource,
  ReceiveVolumeRequest,
  TransferCall,
} from './transfer/volume-transfer.ts';
import type { DiskSpace } from './file-system-size-for-disk-file.ts';
import type { ChangeTrackedSnapshot } from './change-tracked-snapshot.ts';

/**
 * The interface of a storage backend. Drivers observe and act; `plan.ts` decides. Every access to a pool's disk is a
 * command with a timeout, so a hung disk never blocks a thread of musterd.
 */
export interface StorageDriver {
  readonly name: 'btrfs' | 'ceph' | 'cephfs' | 'dir' | 'lvm' | 'nfs' | 'zfs';

  /** Returns the default location of a pool. `directory` is the member's directory for pools. */
  defaultSource(directory: string, pool: string): string;

  /** Reads the host, without side effects. Missing pieces are omitted. By default the result is current. */
  observe(pool: PoolRef, signal: AbortSignal, freshness?: ListingFreshness): Promise<PoolObservation>;

  /** Measures the pool's underlying storage. */
  measure(pool: PoolRef, signal: AbortSignal): Promise<PoolUsage>;

  /** Returns the bytes that an unused volume and its snapshots occupy. It may have to list every file. */
  measureVolume(pool: PoolRef, volume: string, signal: AbortSignal): Promise<number>;

  /** Applies one step, and reports the progress of a long one. Idempotent. Once it returns, its result survives a power cut. */
  apply(pool: PoolRef, step: StorageStep, signal: AbortSignal, report?: ReportProgress): Promise<void>;

  /** Serves one call of another member's `receive`, which may use another driver. */
  send(pool: PoolRef, sending: SendVolumeRequest, signal: AbortSignal): AsyncIterable<Buffer>;

  /** Fetches a volume with its snapshots. The volume gets its name only once it is complete and flushed. */
  receive(
    pool: PoolRef,
    reception: ReceiveVolumeRequest,
    signal: AbortSignal,
    report: ReportProgress,
  ): Promise<void>;

  /** Packs the root file system of a snapshot as a tarball, gzipped by default. Absent if the driver has no files. */
  readonly pack?: (
    pool: PoolRef,
    snapshot: SnapshotRef,
    signal: AbortSignal,
    packing?: ArchiveMode,
  ) => Promise<Readable>;

  /** Returns undefined if this pool cannot tell what has changed. */
  readonly openTracked?: (
    pool: PoolRef,
    snapshot: SnapshotRef,
    signal: AbortSignal,
  ) => Promise<ChangeTrackedSnapshot | undefined>;

  /** Undoes `ChangeTrackedSnapshot.keepBaseline`. Succeeds if the baseline or its volume is gone. */
  readonly dropBaseline?: (
    pool: PoolRef,
    volume: string,
    baseline: string,
    signal: AbortSignal,
  ) => Promise<void>;

  /** Grows a file-backed pool, even while it is in use. Does nothing for other pools. */
  readonly grow?: (pool: PoolRef, sizeBytes: number, signal: AbortSignal) => Promise<void>;

  /**
   * For the target of a live move: opens the raw disk of a volume that another member holds, and returns the volume's `rootfs`.
   * That path does not exist before `attachVolume`, which keeps the disk open; `detachVolume` closes it. Absent for local pools.
   */
  readonly join?: (pool: PoolRef, volume: string, signal: AbortSignal) => Promise<string>;

  /** Ensures that a volume can hold a VM's disk. Repeated calls are cheap. Absent if volumes grow on demand. */
  readonly ensureSpace?: (
    pool: PoolRef,
    volume: string,
    capacity: DiskSpace,
    signal: AbortSignal,
  ) => Promise<void>;
}

/** With `recent`, a local pool may return its last listing, updated with this process's own changes. */
export type ListingFreshness = 'current' | 'recent';

/** `stable` is uncompressed, and unchanged files give the same bytes each time, so that a backup can deduplicate them. */
export type ArchiveMode = 'gzip' | 'stable';

export interface SendVolumeRequest {
  readonly volume: string;
  readonly call: TransferCall;
  readonly input?: Readable | undefined;
}

export interface PoolRef {
  readonly name: string;
  readonly uid: string;
  /** The member's backing storage: a directory or, with some drivers, a disk or file. */
  readonly source: string;
  readonly settings?: PoolSettings | undefined;
  /** This member's name, which distinguishes its work in a shared pool. */
  readonly member?: string | undefined;
}

/** The driver settings from the pool's spec. */
export type PoolSettings = { readonly [Key in SettingKey]?: StoragePoolSpec[Key] };
type SettingKey =
  | 'btrfs'
  | 'ceph'
  | 'cephfs'
  | 'dir'
  | 'lvm'
  | 'nfs'
  | 'rsyncKiBPerSecond'
  | 'takeOver'
  | 'volumeSize'
  | 'zfs';

export type StorageStep =
  /**
   * Creates the pool, only at an empty location and only once: a pool that disappears is reported as missing, not recreated.
   * `sizeBytes` is the size of a loop file that is created for the pool.
   */
  | { readonly action: 'createPool'; readonly sizeBytes?: number }
  /** Mounts the backing storage of an existing pool, if it is present. Any member may have created a shared pool. */
  | { readonly action: 'openPool' }
  /** Releases a shared pool and its volumes on this host. Nothing is deleted. */
  | { readonly action: 'closePool' }
  /** Also deletes a partly created pool. Fails with `InUse` unless the pool is empty. */
  | { readonly action: 'deletePool' }
  /** Creates the volume atomically. */
  | { readonly action: 'createVolume'; readonly volume: VolumeSpec }
  /**
   * Makes the volume's files available at `rootfs`. Fails with `InUse` while another member has it, unless
   * `isTakeover` fences that member.
   */
  | { readonly action: 'attachVolume'; readonly name: string; readonly isTakeover?: boolean }
  /**
   * Flushes and releases the volume for other members. `Busy` while it is in use. Succeeds if it is gone or was taken over.
   */
  | { readonly action: 'detachVolume'; readonly name: string }
  /** Replaces the content atomically from an image, and keeps the snapshots. The volume must not be in use. */
  | {
      readonly action: 'rebuildVolume';
      readonly volume: string;
      readonly from: Extract<VolumeOrigin, { kind: 'image' }>;
      readonly keepAs?: KeepAs;
    }
  /** The volume must not be in use. Its snapshots are renamed too, unless it leaves them to the next volume of its name. */
  | {
      readonly action: 'renameVolume';
      readonly volume: string;
      readonly to: string;
      readonly leavesSnapshots?: boolean;
    }
  /** Limits the size, including the initial content. No size removes the limit. `Busy` if it cannot shrink while in use. */
  | { readonly action: 'limitVolume'; readonly name: string; readonly sizeBytes?: number }
  /** Creates or grows a block volume's disk, even while it is in use. */
  | { readonly action: 'growDisk'; readonly name: string; readonly sizeBytes: number }
  /** Precedes `deleteVolume`, and keeps what a later transfer of the same data can start from, as transfer state of `to`. */
  | { readonly action: 'keepBase'; readonly volume: string; readonly to: string }
  /** Also deletes the volume's snapshots and transfer state. */
  | { readonly action: 'deleteVolume'; readonly name: string }
  /** Captures the volume's current content, even while an instance writes to it. */
  | ({
      readonly action: 'createSnapshot';
      /** The snapshot gets this content instead of the volume's, as if it had been taken elsewhere. */
      readonly from?: Extract<VolumeOrigin, { kind: 'image' }> | CrossClusterSnapshotSource | undefined;
      readonly writers?: VolumeWriters | undefined;
    } & SnapshotRef)
  | ({ readonly action: 'deleteSnapshot' } & SnapshotRef)
  /** Reverts the volume to the snapshot, which is kept. The volume must not be in use. */
  | ({ readonly action: 'restoreSnapshot'; readonly keepAs?: KeepAs } & SnapshotRef)
  /** Deletes the unpacked image that is cached for cloning volumes. */
  | { readonly action: 'deleteImage'; readonly digest: string }
  /** Returns once `measure` shows the space that earlier deletions have freed. Most backends free it in the background. */
  | { readonly action: 'releaseSpace' }
  /** Removes the leftovers of interrupted steps. */
  | { readonly action: 'removeLeftovers' };

/** The instances that write to a volume while its snapshot is taken. */
export interface VolumeWriters {
  /** They are running, so a driver without native snapshots should copy before it pauses them. */
  readonly wantsPrecopy: boolean;
  /**
   * Runs the work that fixes the snapshot's content, while they are frozen. A driver calls this once, and holds no lock
   * meanwhile: it waits for the other disks of the capture. With `isAtomic`, a disk that is captured alone cannot be torn.
   */
  pause(work: () => Promise<void>, how: { readonly isAtomic: boolean }): Promise<void>;
}

/** For a volume that is not in use. */
export const noWriters: VolumeWriters = { wantsPrecopy: false, pause: (work) => work() };

/**
 * If set, the former content is kept as a volume of this name, without snapshots, unless an earlier attempt has already
 * created that volume.
 */
type KeepAs = string | undefined;

export interface SnapshotRef {
  /** The name of the volume. */
  readonly volume: string;
  /** The snapshot's name, which has lower-case letters, digits, dots, dashes and underscores. */
  readonly snapshot: string;
  /** It is taken for a backup, which will call `openTracked`. */
  readonly isTracked?: true;
}

export interface VolumeSpec {
  /** The volume's name, which derives from its instance's name: see `instanceHostName`. */
  readonly name: string;
  readonly from: VolumeOrigin;
  /** The volume is for several containers or a privileged one, so its files are stored with their IDs inside the container. */
  readonly isShared?: true;
  /** How many user IDs the volume's container needs, if more than 65,536. A copy never gets fewer than its original has. */
  readonly idCount?: number | undefined;
  /** The initial size, for drivers that need one. Only `limitVolume` sets a limit. */
  readonly sizeBytes?: number | undefined;
  /** Set for a VM or block volume. A pool of block devices then creates a raw disk; a clone keeps the layout of its origin. */
  readonly disk?: DiskSpace | undefined;
}

/** The initial content of a new volume. A source volume or snapshot must be in the same pool. */
export type VolumeOrigin =
  | { readonly kind: 'image'; readonly digest: string; readonly image: VolumeImage }
  | { readonly kind: 'nothing' }
  | ({ readonly kind: 'snapshot' } & SnapshotRef)
  | { readonly kind: 'volume'; readonly volume: string };

export interface VolumeImage {
  /** A tarball with the root file system under `rootfs/`. */
  readonly path: string;
  /** A squashfs is always bare. `disk` is a VM disk, as qcow2 or raw. */
  readonly compression: ImageCompression | 'disk' | 'squashfs';
  /** The archive is the root file system itself, without a `rootfs/` directory. */
  readonly isBare?: boolean;
  /** The archive has a VM's disk as `rootfs.img`, which is on the volume twice while it is converted. */
  readonly hasDiskFile?: boolean;
  /** The archive holds data, not a system: nothing is excluded, and it is not cached unpacked. */
  readonly isData?: boolean;
  /** The archive is a backup of one instance: its /etc/hostname is kept, and it is not cached for other volumes. */
  readonly isOfOneHost?: boolean;
  /** Unpacks `/etc/hostname` too. Unlike `isOfOneHost`, this option is available to tenants. */
  readonly keepsHostname?: boolean;
  /** The archive's owner may run privileged containers, so the host's root may unpack special files into a shared volume. */
  readonly isTrusted?: boolean;
  /** The limit of the archive's unpacked size. */
  readonly maxBytes?: number;
  /** Replaces the file, and `path` then only names it in messages. It is a bare tarball. */
  readonly stream?: ArchiveStream;
  /** The directory of a volume whose disk probably has most of the stream's data. */
  readonly similarVolume?: string;
}

/** An uncompressed tarball that is read from a backup while it is unpacked. */
export interface ArchiveStream {
  /** Can be called again. Throws after the last byte if the checksum does not match. */
  readonly open: (signal: AbortSignal, known?: KnownRange) => AsyncIterable<Buffer>;
  /** Present if it has the disk of a VM or block volume. */
  readonly disk?: DiskInArchive | undefined;
}

export interface DiskInArchive extends Required<DiskSpace> {
  /** Where the data of the extents begins in the tarball. */
  readonly startBytes: number;
  readonly extents: readonly Extent[];
}

export type ImageCompression = 'bzip2' | 'gzip' | 'none' | 'xz' | 'zstd';

export interface PoolObservation {
  /** Whether this pool is at its location, according to the uid in its marker. */
  readonly exists: boolean;
  /** The uid of another pool at that location. */
  readonly occupant?: string;
  readonly volumes: readonly VolumeObservation[];
  /** Includes snapshots whose volume is gone. */
  readonly snapshots: readonly SnapshotRef[];
  /** The volumes with data left by a transfer, whether or not they exist. Absent if there are none. */
  readonly inTransfer?: readonly string[];
  /** The digests of the images that are cached unpacked. */
  readonly images: readonly string[];
  readonly hasLeftovers: boolean;
}

export interface PoolUsage {
  readonly totalBytes: number;
  readonly usedBytes: number;
  /** Set if the available space can be less than the unused space, as when btrfs has reserved space for metadata. */
  readonly availableBytes?: number;
  readonly health?: PoolHealth;
  /** The directory, devices or ZFS dataset that hold the pool's data. Absent if that is on other hosts. */
  readonly storedOn?: readonly string[];
}

/** The health facts that the driver's tools provide. */
export interface PoolHealth {
  /** The usage of a thin pool's metadata, from 0 to 100. */
  readonly metadataPercent?: number;
  /** Fault messages, each of which stays the same while the fault lasts. */
  readonly faults?: readonly string[];
  /** The result of the last scrub. */
  readonly scrub?: string;
  /** The underlying disks, such as `/dev/sdb`. */
  readonly devices?: readonly string[];
}

export interface VolumeObservation {
  readonly name: string;
  /** Absolute path of the root file system. */
  readonly rootfs: string;
  /** The path is empty until `attachVolume`. Any step that creates, replaces or renames a volume may detach it. */
  readonly isDetached?: true;
  /** The volume's client process has exited. `attachVolume` throws `Busy` until its former users have exited too. */
  readonly isSevered?: true;
}
