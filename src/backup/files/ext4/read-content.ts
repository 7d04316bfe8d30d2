import type { ContentChunk } from '../../../base/tar/entry.ts';
import { corruptFileSystemError, type FileSystem, type Inode } from './file-system.ts';

/** Consecutive blocks of a file. An unwritten run reads as zeros. */
interface Run {
  readonly logical: number;
  readonly physical: number;
  readonly count: number;
  readonly isUnwritten?: boolean;
}

const flags = { encrypted: 0x800, extents: 0x8_0000, inline: 0x1000_0000 } as const;
const pieceBytes = 1024 ** 2;
const maxDepth = 5;
const longestWrittenRun = 32_768;
const directBlocks = 12;

/** Yields the content of an inode without its holes, in pieces that begin at a block. */
export async function* readContent(fileSystem: FileSystem, inode: Inode): AsyncGenerator<ContentChunk> {
  const { read, blockBytes } = fileSystem;
  if ((inode.flags & (flags.encrypted | flags.inline)) !== 0)
    throw new Error('encrypted files and the file system feature inline_data are not supported');
  const runs =
    (inode.flags & flags.extents) === 0
      ? readBlockMap(fileSystem, inode.map)
      : readExtents(fileSystem, inode.map);
  let next = 0;
  for await (const { logical, physical, count, isUnwritten } of runs) {
    if (logical < next || count === 0) throw corruptFileSystemError('the extents of a file overlap');
    next = logical + count;
    const start = logical * blockBytes;
    const end = Math.min(next * blockBytes, inode.sizeBytes);
    if (start >= inode.sizeBytes) return;
    if (isUnwritten === true) continue;
    for (let at = start; at < end; at += pieceBytes)
      yield { at, bytes: await read(physical * blockBytes + at - start, Math.min(pieceBytes, end - at)) };
  }
}

async function* readExtents(fileSystem: FileSystem, node: Buffer, parentDepth?: number): AsyncGenerator<Run> {
  const count = node.readUInt16LE(2);
  const depth = node.readUInt16LE(6);
  // Each level is lower and has entries, so a cycle or a repeated node ends in an error.
  const fits = parentDepth === undefined ? depth <= maxDepth : depth === parentDepth - 1 && count > 0;
  if (node.readUInt16LE(0) !== 0xf30a || !fits || 12 * (count + 1) > node.length)
    throw corruptFileSystemError('an extent tree is invalid');
  const { read, blockBytes } = fileSystem;
  for (let at = 12; at <= 12 * count; at += 12) {
    if (depth > 0) {
      const child = node.readUInt32LE(at + 4) + node.readUInt16LE(at + 8) * 2 ** 32;
      yield* readExtents(fileSystem, await read(child * blockBytes, blockBytes), depth);
      continue;
    }
    const length = node.readUInt16LE(at + 4);
    const isUnwritten = length > longestWrittenRun;
    const physical = node.readUInt32LE(at + 8) + node.readUInt16LE(at + 6) * 2 ** 32;
    yield {
      logical: node.readUInt32LE(at),
      physical,
      count: isUnwritten ? length - longestWrittenRun : length,
      isUnwritten,
    };
  }
}

/** The direct and indirect blocks of ext2 and ext3. */
async function* readBlockMap({ read, blockBytes }: FileSystem, map: Buffer): AsyncGenerator<Run> {
  const perBlock = blockBytes / 4;
  async function* follow(
    block: number,
    logical: number,
    depth: number,
  ): AsyncGenerator<Run, undefined, undefined> {
    if (block === 0) return;
    if (depth === 0) return yield { logical, physical: block, count: 1 };
    const table = await read(block * blockBytes, blockBytes);
    for (let index = 0; index < perBlock; index += 1)
      yield* follow(table.readUInt32LE(4 * index), logical + index * perBlock ** (depth - 1), depth - 1);
  }
  for (let index = 0, logical = 0; index < directBlocks + 3; index += 1) {
    const depth = Math.max(0, index - directBlocks + 1);
    yield* follow(map.readUInt32LE(4 * index), logical, depth);
    logical += perBlock ** depth;
  }
}
