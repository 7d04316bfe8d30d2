import { createHash } from 'node:crypto';
import { packTexts } from '../../base/tar/plain-files.ts';
import type { LxdInstance, LxdSnapshot, LxdVolume } from '../../lxd/lxd-objects.ts';
import type { Range } from '../../base/nameless-file.ts';
import type { Spool } from './scratch-file.ts';
import type { ReportSkippedItem } from './tree-writer.ts';
import type { LocalDisk } from './upload.ts';
import type { ProgressAmount } from '../../api/byte-progress.ts';

/** A backup written by another program, described in LXD's terms, which are then translated. */
export interface Backup {
  /** A description for the user, such as "an export of LXD or Incus". */
  readonly what: string;
  /** A backup has an instance, volumes or both. */
  readonly instance?: LxdInstance | undefined;
  readonly volume?: LxdVolume | undefined;
  /** A VM's disks besides its root disk. */
  readonly dataDisks?: readonly DataDisk[];
  /** The snapshots in the backup, oldest first. */
  readonly snapshots: readonly LxdSnapshot[];
  /** Settings that have no equivalent in LXD. */
  readonly left: readonly string[];
  /** Reads the whole file, and fails if it is incomplete. Returns the disks by snapshot name or `DataDisk.key`, with "" for the current disk. */
  read(reading: BackupReadContext): Promise<ReadonlyMap<string, Disk>>;
}

export interface DataDisk {
  /** The key under which the backup returns the disk's content. Absent for an empty disk. */
  readonly key?: string | undefined;
  readonly bytes: number;
}

export interface BackupReadContext {
  readonly spool: Spool;
  readonly leaveOut: ReportSkippedItem;
  readonly report: (how: string, bytes?: ProgressAmount) => void;
}

/** The content of an Image. */
export interface Disk {
  /** Absent for a VM disk image, which needs no metadata. */
  readonly metadata?: Buffer;
  readonly open: () => AsyncIterable<Buffer>;
}

/** A placeholder for a root disk whose source names no pool. The profiles' pool is used. */
export const placeholderPoolName = 'pool-of-its-profiles';

/** The only file in the tree of a VM or a block volume. */
export const diskFile = 'root.img';

/** Packs the first of an image's two files. JSON is valid YAML. */
export function packMetadata(metadata: object, templates: ReadonlyMap<string, string> = new Map()): Buffer {
  return packTexts([['metadata.yaml', JSON.stringify(metadata)], ...templates], 0);
}

export function spooledDisk(spool: Spool, ranges: readonly Range[], metadata: Buffer): Disk {
  return { metadata, open: () => spool.read(ranges) };
}

export async function* readDisk({ metadata, open }: Disk): AsyncGenerator<Buffer> {
  if (metadata !== undefined) yield metadata;
  yield* open();
}

export async function measureDisk(
  read: LocalDisk['read'],
  metadataBytes: number,
  signal: AbortSignal,
): Promise<LocalDisk> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for await (const chunk of read()) {
    signal.throwIfAborted();
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  return { described: { digest: `sha256:${hash.digest('hex')}`, metadataBytes }, sizeBytes, read };
}
