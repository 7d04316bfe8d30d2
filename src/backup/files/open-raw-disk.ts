import type { FileHandle } from 'node:fs/promises';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { corrupt, isExt4, openFileSystem, superblockEnd } from './ext4/file-system.ts';
import { readTree } from './ext4/read-tree.ts';
import type { Disk } from './open-disk.ts';
import { listPartitions, type Partition, type ReadAt } from './partitions.ts';
import { readSubtree } from './read-subtree.ts';
import { writeContent } from './write-file.ts';

export interface RawDiskOptions {
  /** An empty file into which the disk is copied, because a backup can only be read sequentially. */
  readonly spool: FileHandle;
  /** The partition's number. The default is the largest partition that can be read. */
  readonly partition: number | undefined;
  readonly report: (line: string) => void;
  readonly onRead: () => void;
}

const diskFile = 'root.img';

/** Returns the files inside the raw disk of a VM or block volume. Nothing is mounted, and no other program sees the disk. */
export async function openRawDisk(packed: Disk, options: RawDiskOptions, signal: AbortSignal): Promise<Disk> {
  const { spool, partition: wanted, report, onRead } = options;
  const whole = { number: 0, start: 0, sizeBytes: await fillSpool(packed, spool) };
  const open =
    ({ start, sizeBytes }: Partition): ReadAt =>
    async (at, lengthBytes) => {
      signal.throwIfAborted();
      onRead();
      if (at + lengthBytes > sizeBytes) throw corrupt('it refers to data beyond its end');
      return (await spool.read(Buffer.alloc(lengthBytes), 0, lengthBytes, start + at)).buffer;
    };
  const readable: Partition[] = [];
  for (const one of await listPartitions(open(whole), whole.sizeBytes))
    if (one.sizeBytes >= superblockEnd && (await isExt4(open(one)))) readable.push(one);
  const chosen = choosePartition(readable, wanted);
  if (chosen.number !== 0) report(`reading partition ${describe(chosen)}`);
  const fileSystem = await openFileSystem(open(chosen));
  if (fileSystem.needsRecovery)
    report(
      'the file system was not frozen, and its journal is not replayed: the latest changes may be missing',
    );
  return { read: (name = '') => readTree(fileSystem, name), isVerifiedAtEnd: false };
}

async function fillSpool(packed: Disk, spool: FileHandle): Promise<number> {
  let sizeBytes = 0;
  for await (const entry of readSubtree(packed, diskFile)) {
    if (entry.type !== 'file') throw new Error(`/${diskFile} is not a file`);
    ({ sizeBytes } = entry);
    await writeContent(spool, entry).catch((error: unknown) => {
      if (!['ENOSPC', 'EDQUOT', 'EFBIG'].includes(systemCodeOf(error) ?? '')) throw error;
      throw new Error('not enough space for a temporary copy of its disk; set TMPDIR to another directory');
    });
  }
  return sizeBytes;
}

function choosePartition(readable: readonly Partition[], wanted: number | undefined): Partition {
  const [chosen] = readable
    .filter(({ number }) => number === (wanted ?? number))
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes);
  if (chosen !== undefined) return chosen;
  const lack = `${wanted === undefined ? 'its disk' : `partition ${wanted}`} has no ext2, ext3 or ext4 file system`;
  if (readable.length > 0) throw new Error(`${lack}; these have one: ${readable.map(describe).join(', ')}`);
  throw new Error(`${lack}; pass --raw to pull the disk as /${diskFile}, or restore it with --as`);
}

function describe({ number, sizeBytes }: Partition): string {
  return `${number} (${humanizeBytes(sizeBytes)})`;
}
