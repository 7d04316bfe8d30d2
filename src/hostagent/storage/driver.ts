import type { Readable } from 'node:stream';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import type { Tell } from '../jobs.ts';
import type { ForeignOrigin, Reception, TransferCall } from '../transfer/volume-transfer.ts';
import type { DiskRoom } from './room-for-disk.ts';

/**
 * What one storage backend implements. Deciding what to do is `plan.ts`; drivers look and act. Whatever touches a
 * pool's disk is a command with a deadline: a disk that hangs may cost such a process, and never a thread of musterd.
 */
export interface StorageDriver {
  readonly name: 'btrfs' | 'ceph' | 'cephfs' | 'dir' | 'lvm' | 'zfs';

  /** Where a pool of this name goes when nobody names a place; `directory` is the member's own for pools. */
  defaultSource(directory: string, pool: string): string;

  /** Reads the host. No side effects; what is absent is absent from the result, not an error. */
  observe(pool: PoolRef, signal: AbortSignal): Promise<PoolObservation>;

  /** Of what the pool lies on. */
  measure(pool: PoolRef, signal: AbortSignal): Promise<PoolUsage>;

  /** Does one step. A step that is already done succeeds and changes nothing. What takes long says how far it is. */
  apply(pool: PoolRef, step: StorageStep, signal: AbortSignal, tell?: Tell): Promise<void>;

  /** Answers one call of another member's `receive`, which may be that of another driver. */
  send(pool: PoolRef, sending: Sending, signal: AbortSignal): AsyncIterable<Buffer>;

  /** Fetches a volume with its snapshots. What has its name here afterwards is whole and on the disk. */
  receive(pool: PoolRef, reception: Reception, signal: AbortSignal, tell: Tell): Promise<void>;

  /** The root file system of a snapshot as a gzipped tarball. Absent where there are no files. */
  readonly pack?: (pool: PoolRef, snapshot: SnapshotRef, signal: AbortSignal) => Promise<Readable>;

  /** Enlarges the file that a pool lies in, and the pool with it, also in use. Any other pool stays as it is. */
  readonly grow?: (pool: PoolRef, sizeBytes: number, signal: AbortSignal) => Promise<void>;

  /** Lets a volume hold the disk of a machine. Asked again, it costs nothing. Absent where volumes take what they need. */
  readonly makeRoom?: (pool: PoolRef, volume: string, room: DiskRoom, signal: AbortSignal) => Promise<void>;
}

export interface Sending {
  readonly volume: string;
  readonly call: TransferCall;
  readonly input?: Readable | undefined;
}

export interface PoolRef {
  readonly name: string;
  readonly uid: string;
  /** What the member's own part lies on: a folder, and with some drivers a disk or a file. */
  readonly source: string;
  readonly settings?: PoolSettings | undefined;
  /** The name of this member, which tells its work in a shared pool from that of others. */
  readonly member?: string | undefined;
}

/** What the pool's object says to its driver. */
export type PoolSettings = { readonly [Key in SettingKey]?: StoragePoolSpec[Key] };
type SettingKey = 'btrfs' | 'ceph' | 'cephfs' | 'lvm' | 'takeOver' | 'volumeSize' | 'zfs';

export type StorageStep =
  /**
   * Only in an empty place, and never again once it was made: a pool that is gone is missed, not made anew. The size is
   * that of a file that is made for it.
   */
  | { readonly action: 'createPool'; readonly sizeBytes?: number }
  /** Of a pool that was made, if it is shared by any member: mounts what it lies on, if that is there. */
  | { readonly action: 'openPool' }
  /** This host lets go of a shared pool and of its volumes. Nothing is deleted. */
  | { readonly action: 'closePool' }
  /** Also of one that is half made. Only an empty pool goes: anything in it is `InUse`. */
  | { readonly action: 'deletePool' }
  /** Whole, or not at all. */
  | { readonly action: 'createVolume'; readonly volume: VolumeSpec }
  /** Brings its files to `rootfs`. `InUse` while another member has it, unless it is taken over: then that one can write no more. */
  | { readonly action: 'attachVolume'; readonly name: string; readonly isTakeover?: boolean }
  /** All is written, and another member may attach it. `Busy` while something uses it. Also of one that is gone, or was taken over. */
  | { readonly action: 'detachVolume'; readonly name: string }
  /** The volume begins anew and keeps its snapshots. It is as it was until the new one is whole; nothing may use it meanwhile. */
  | {
      readonly action: 'rebuildVolume';
      readonly volume: string;
      readonly from: Extract<VolumeOrigin, { kind: 'image' }>;
    }
  /** Together with its snapshots. Nothing may use it meanwhile. */
  | { readonly action: 'renameVolume'; readonly volume: string; readonly to: string }
  /** How much it may hold, what it began with counted in; without a size as much as there is. `Busy` where it cannot shrink while it is used. */
  | { readonly action: 'limitVolume'; readonly name: string; readonly sizeBytes?: number }
  /** Gives a block volume its disk, or a larger one. Also while it is used. */
  | { readonly action: 'growDisk'; readonly name: string; readonly sizeBytes: number }
  /** Together with its snapshots, and with what transfers have of it. */
  | { readonly action: 'deleteVolume'; readonly name: string }
  /** As the volume is at this moment, also while an instance writes to it. */
  | ({
      readonly action: 'createSnapshot';
      /** It holds this instead, as one that was taken elsewhere. */
      readonly from?: Extract<VolumeOrigin, { kind: 'image' }> | ForeignOrigin | undefined;
    } & SnapshotRef)
  | ({ readonly action: 'deleteSnapshot' } & SnapshotRef)
  /** The volume becomes what it was. Nothing may use it meanwhile; the snapshot stays. */
  | ({ readonly action: 'restoreSnapshot' } & SnapshotRef)
  /** What was kept of an image so that volumes can be made from it at once. */
  | { readonly action: 'deleteImage'; readonly digest: string }
  /** Removes what a cut-off step left half made. */
  | { readonly action: 'removeLeftovers' };

export interface SnapshotRef {
  /** The name of the volume. */
  readonly volume: string;
  /** Small letters, digits, dots, dashes and underscores. */
  readonly snapshot: string;
}

export interface VolumeSpec {
  /** As the instance it belongs to: see `instanceHostName`. */
  readonly name: string;
  readonly from: VolumeOrigin;
  /** For several containers, or for root of the host: its files are stored with the ids that they have inside. */
  readonly isShared?: true;
  /** How many ids its container needs, if more than 65,536. A copy never gets fewer than its original has. */
  readonly idCount?: number | undefined;
  /** What it will have to hold, for drivers that make a volume with a size. Only `limitVolume` sets a limit. */
  readonly sizeBytes?: number | undefined;
}

/** What a new volume begins with. Volumes and snapshots are those of the same pool. */
export type VolumeOrigin =
  | { readonly kind: 'image'; readonly digest: string; readonly image: VolumeImage }
  | { readonly kind: 'nothing' }
  | ({ readonly kind: 'snapshot' } & SnapshotRef)
  | { readonly kind: 'volume'; readonly volume: string };

export interface VolumeImage {
  /** A tarball with the root file system under `rootfs/`. */
  readonly path: string;
  /** A squashfs is no tarball, and always bare; `disk` is that of a virtual machine, as qcow2 or raw. */
  readonly compression: ImageCompression | 'disk' | 'squashfs';
  /** It is the root file system, and has no folder `rootfs/` around it. */
  readonly isBare?: boolean;
  /** It holds data and no system: nothing is left out, and it is not kept unpacked. */
  readonly isData?: boolean;
  /** From a backup: its host name stays, and no other volume will be made of it. */
  readonly isOfOneHost?: boolean;
  /** Its owner may run privileged containers, so in a shared volume root of the host unpacks what nobody else can. */
  readonly isTrusted?: boolean;
  /** The most that it may unpack to. */
  readonly mostBytes?: number;
}

export type ImageCompression = 'bzip2' | 'gzip' | 'none' | 'xz' | 'zstd';

export interface PoolObservation {
  /** Whether this very pool is in its place, by the uid that was written there when it was made. */
  readonly exists: boolean;
  /** The uid of another pool that is there instead. */
  readonly occupant?: string;
  readonly volumes: readonly VolumeObservation[];
  /** Also those whose volume is not there any more. */
  readonly snapshots: readonly SnapshotRef[];
  /** Volumes of which a transfer has left something, whether they are there or not; absent when there are none. */
  readonly inTransfer?: readonly string[];
  /** Digests of those that are kept unpacked. */
  readonly images: readonly string[];
  readonly hasLeftovers: boolean;
}

export interface PoolUsage {
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly health?: PoolHealth;
}

/** As far as the driver's tools tell it. */
export interface PoolHealth {
  /** How much of a thin pool's metadata is taken, from 0 to 100. */
  readonly metadataPercent?: number;
  /** What is wrong, each in a sentence that stays the same while it lasts. */
  readonly faults?: readonly string[];
  /** The last check of all its data. */
  readonly scrub?: string;
  /** The disks that it lies on, such as `/dev/sdb`. */
  readonly devices?: readonly string[];
}

export interface VolumeObservation {
  readonly name: string;
  /** Absolute path of the root file system. */
  readonly rootfs: string;
  /** Nothing is at that path before `attachVolume`. Any step that makes, replaces or renames a volume may leave it so. */
  readonly isDetached?: true;
  /** Detached because the process that served it has ended. `attachVolume` is `Busy` until its former users have ended too. */
  readonly isSevered?: true;
}
