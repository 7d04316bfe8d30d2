import { createHash } from 'node:crypto';
import { formatTarHeader, tarEnd, tarPadding } from '../../base/tar.ts';
import type { ExportedDisk } from '../../api/formats/export-index.ts';
import type { LxdInstance, LxdSnapshot, LxdVolume } from '../lxd/lxd-objects.ts';
import type { Range, Spool } from './scratch-file.ts';
import type { LeaveOut } from './tree-writer.ts';

/** What some other program has written. All of them are told in the words of LXD, from which there is a translation. */
export interface Backup {
  /** For people: "an export of LXD or Incus". */
  readonly what: string;
  /** It has at least one of the two. */
  readonly instance?: LxdInstance | undefined;
  readonly volume?: LxdVolume | undefined;
  /** Oldest first. */
  readonly snapshots: readonly LxdSnapshot[];
  /** What has not even a word in LXD. */
  readonly left: readonly string[];
  /** Reads all of the file, and fails unless it is whole. Answers the disks by their snapshots; the present one is "". */
  read(reading: Reading): Promise<ReadonlyMap<string, Disk>>;
}

export interface Reading {
  readonly spool: Spool;
  readonly leaveOut: LeaveOut;
  readonly tell: (how: string) => void;
}

/** The content of an Image. */
export interface Disk {
  /** A disk of a machine in a format of its own needs none. */
  readonly metadata?: Buffer;
  readonly open: () => AsyncIterable<Buffer>;
}

/** The one file in the tree of a machine or of a block volume. */
export const diskFile = 'root.img';

/** The first of an image's two files. JSON is YAML. */
export function packMetadata(metadata: object, templates: ReadonlyMap<string, string> = new Map()): Buffer {
  const files = [['metadata.yaml', JSON.stringify(metadata)], ...templates] as const;
  const blocks = files.flatMap(([name, text]) => {
    const bytes = Buffer.from(text);
    return [formatTarHeader({ name, sizeBytes: bytes.length }, 0), bytes, tarPadding(bytes.length)];
  });
  return Buffer.concat([...blocks, tarEnd]);
}

export function spooledDisk(spool: Spool, ranges: readonly Range[], metadata: Buffer): Disk {
  return { metadata, open: () => spool.read(ranges) };
}

export async function* readDisk({ metadata, open }: Disk): AsyncGenerator<Buffer> {
  if (metadata !== undefined) yield metadata;
  yield* open();
}

export async function measureDisk(
  disk: Disk,
  signal: AbortSignal,
): Promise<Pick<ExportedDisk, 'digest'> & { readonly sizeBytes: number }> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for await (const chunk of readDisk(disk)) {
    signal.throwIfAborted();
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  return { digest: `sha256:${hash.digest('hex')}`, sizeBytes };
}
