import type { FileHandle } from 'node:fs/promises';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { corruptFileSystemError, isExt4, openFileSystem, superblockEnd } from './ext4/file-system.ts';
import { readTree } from './ext4/read-tree.ts';
import { prepareReplay, unfrozenFileSystemError, replayJournal } from './ext4/replay-journal.ts';
import type { Disk } from './open-disk.ts';
import { listPartitions, type Partition, type ReadAt } from './partitions.ts';
import { readSubtree } from './read-subtree.ts';
import { cropSpoolToPartition, fillSpool, type Spool } from './spool.ts';

export interface RawDiskOptions {
  /** An empty file into which the disk is copied, because a backup can only be read sequentially. */
  readonly spool: FileHandle;
  /** The partition's number. The default is the largest partition that can be read. */
  readonly partition: number | undefined;
  readonly report: (line: string) => void;
  readonly onRead: () => void;
}

const diskFile = 'root.img';
const otherWays = `pass --raw to pull the disk as /${diskFile}, or restore it with --as`;

/** Returns the files inside the raw disk of a VM or block volume. Nothing is mounted. */
export async function openRawDisk(packed: Disk, options: RawDiskOptions, signal: AbortSignal): Promise<Disk> {
  const { partition: wanted, report, onRead } = options;
  const spool = await copyDisk(packed, options.spool);
  const whole = { number: 0, start: 0, sizeBytes: spool.sizeBytes };
  const advance = (): void => {
    signal.throwIfAborted();
    onRead();
  };
  const open =
    ({ start, sizeBytes }: Partition): ReadAt =>
    async (at, lengthBytes) => {
      advance();
      if (at + lengthBytes > sizeBytes) throw corruptFileSystemError('it refers to data beyond its end');
      return (await spool.file.read(Buffer.alloc(lengthBytes), 0, lengthBytes, start + at)).buffer;
    };
  const partitions = await listPartitions(open(whole), whole.sizeBytes);
  const readable: Partition[] = [];
  for (const one of partitions)
    if (one.sizeBytes >= superblockEnd && (await isExt4(open(one)))) readable.push(one);
  const chosen = choosePartition(readable, wanted);
  if (chosen.number !== 0) report(`reading partition ${describe(chosen)}`);
  const larger = partitions.filter(({ number, sizeBytes }) => number !== 0 && sizeBytes > chosen.sizeBytes);
  for (const one of wanted === undefined ? larger : [])
    report(
      `partition ${describe(one)} is larger, but has no ext2, ext3 or ext4 file system; for its files, ${otherWays}`,
    );
  let fileSystem = await openFileSystem(open(chosen));
  if (fileSystem.needsRecovery) {
    const program = await prepareReplay(fileSystem);
    report('the file system was not frozen: replaying its journal in the temporary copy');
    await cropSpoolToPartition(spool, chosen, advance);
    await replayJournal(program, spool.file, signal);
    fileSystem = await openFileSystem(open({ ...chosen, start: 0 }));
    // e2fsck can exit with 0 after it has skipped a damaged transaction, and records that only in the superblock.
    if (fileSystem.needsRecovery || fileSystem.hasErrors)
      throw unfrozenFileSystemError('it has errors after the replay of its journal');
  }
  return { read: (name = '') => readTree(fileSystem, name), isVerifiedAtEnd: false };
}

async function copyDisk(packed: Disk, file: FileHandle): Promise<Spool> {
  let spool: Spool = { file, sizeBytes: 0, filled: new Set() };
  for await (const entry of readSubtree(packed, diskFile)) {
    if (entry.type !== 'file') throw new Error(`/${diskFile} is not a file`);
    spool = await fillSpool(file, entry);
  }
  return spool;
}

function choosePartition(readable: readonly Partition[], wanted: number | undefined): Partition {
  const [chosen] = readable
    .filter(({ number }) => number === (wanted ?? number))
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes);
  if (chosen !== undefined) return chosen;
  const lack = `${wanted === undefined ? 'its disk' : `partition ${wanted}`} has no ext2, ext3 or ext4 file system`;
  if (readable.length > 0) throw new Error(`${lack}; these have one: ${readable.map(describe).join(', ')}`);
  throw new Error(`${lack}; ${otherWays}`);
}

function describe({ number, sizeBytes }: Partition): string {
  return `${number} (${humanizeBytes(sizeBytes)})`;
}
