// The on-disk layout is described in the kernel's Documentation/filesystems/ext4/. The disk's content is untrusted input.
import type { ReadAt } from '../partitions.ts';

export interface FileSystem {
  readonly read: ReadAt;
  readonly blockBytes: number;
  /** Whether the file system was not unmounted cleanly. Its inodes may then point to blocks that other files have reused. */
  readonly needsRecovery: boolean;
  readonly hasErrors: boolean;
  /** The kind of journal. `writeback` is an internal one with data=writeback, which may commit an inode before its data. */
  readonly journal: 'external' | 'internal' | 'none' | 'writeback';
  readonly readInode: (number: number) => Promise<Inode>;
}

export interface Inode {
  /** The permission bits and the file type, as in `st_mode`. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly sizeBytes: number;
  readonly mtime: number;
  readonly linkCount: number;
  readonly flags: number;
  /** The root of the extent tree or block map, or the target of a short symbolic link. */
  readonly map: Buffer;
}

const superblockAt = 1_024;
export const superblockEnd = 2_048;
const features = { recover: 0x4, metaGroups: 0x10, wide: 0x80 } as const;
const states = { clean: 0x1, errors: 0x2 } as const;
const hasJournal = 0x4;
const writebackMode = 0x60;
/** The supported INCOMPAT feature bits: all except compression, journal_dev and dirdata. */
const knownFeatures = 0x3_e7d6;

export function corruptFileSystemError(why: string): Error {
  return new Error(`its file system is damaged: ${why}`);
}

export async function isExt4(read: ReadAt): Promise<boolean> {
  return (await read(superblockAt + 0x38, 2)).readUInt16LE() === 0xef53;
}

/** Opens an ext2, ext3 or ext4 file system for reading. */
export async function openFileSystem(read: ReadAt): Promise<FileSystem> {
  const superblock = await read(superblockAt, superblockEnd - superblockAt);
  const [inodeCount, blockShift, inodesPerGroup, incompatible] = [0x0, 0x18, 0x28, 0x60].map((at) =>
    superblock.readUInt32LE(at),
  ) as [number, number, number, number]; // `map` keeps the length, which the compiler cannot infer
  if ((incompatible & ~knownFeatures) !== 0)
    throw new Error('its file system has features that are not supported');
  const blockBytes = 1_024 * 2 ** blockShift;
  const inodeBytes = superblock.readUInt32LE(0x4c) === 0 ? 128 : superblock.readUInt16LE(0x58);
  const descriptorBytes = (incompatible & features.wide) === 0 ? 32 : superblock.readUInt16LE(0xfe);
  if (blockShift > 6 || inodesPerGroup === 0 || inodeBytes < 128 || descriptorBytes < 32)
    throw corruptFileSystemError('its superblock is invalid');
  async function readInode(number: number): Promise<Inode> {
    if (number < 1 || number > inodeCount) throw corruptFileSystemError(`inode ${number} does not exist`);
    const group = Math.floor((number - 1) / inodesPerGroup);
    const descriptor = await read(
      locateDescriptor(superblock, blockBytes, descriptorBytes, group),
      descriptorBytes,
    );
    const table =
      descriptor.readUInt32LE(0x8) + (descriptorBytes < 64 ? 0 : descriptor.readUInt32LE(0x28) * 2 ** 32);
    return parseInode(
      await read(table * blockBytes + ((number - 1) % inodesPerGroup) * inodeBytes, inodeBytes),
    );
  }
  const state = superblock.readUInt16LE(0x3a);
  // Without a journal, the only sign of a mount is that the clean flag is missing.
  const needsRecovery = (incompatible & features.recover) !== 0 || (state & states.clean) === 0;
  const hasErrors = (state & states.errors) !== 0;
  return { read, blockBytes, needsRecovery, hasErrors, journal: classifyJournal(superblock), readInode };
}

function classifyJournal(superblock: Buffer): FileSystem['journal'] {
  if ((superblock.readUInt32LE(0x5c) & hasJournal) === 0) return 'none';
  if (superblock.readUInt32LE(0xe0) === 0) return 'external';
  const isDefault = (superblock.readUInt32LE(0x100) & writebackMode) === writebackMode;
  return isDefault || superblock.toString('latin1', 0x200, 0x240).includes('data=writeback')
    ? 'writeback'
    : 'internal';
}

function locateDescriptor(
  superblock: Buffer,
  blockBytes: number,
  descriptorBytes: number,
  group: number,
): number {
  const perBlock = Math.floor(blockBytes / descriptorBytes);
  const index = Math.floor(group / perBlock);
  const within = (group % perBlock) * descriptorBytes;
  // With the meta_bg feature, later group descriptors are stored in the first of the block groups that they describe.
  const isScattered =
    (superblock.readUInt32LE(0x60) & features.metaGroups) !== 0 &&
    index >= Math.max(1, superblock.readUInt32LE(0x104));
  if (!isScattered) return (Math.floor(superblockAt / blockBytes) + 1 + index) * blockBytes + within;
  const first = index * perBlock;
  const start = superblock.readUInt32LE(0x14) + first * superblock.readUInt32LE(0x20);
  return (start + Number(hasSuperblock(superblock, first))) * blockBytes + within;
}

function hasSuperblock(superblock: Buffer, group: number): boolean {
  const isListed = superblock.readUInt32LE(0x5c) & 0x200;
  const isSparse = superblock.readUInt32LE(0x64) & 0x1;
  if (isListed !== 0) return [0x24c, 0x250].some((at) => superblock.readUInt32LE(at) === group);
  const isPowerOf = (base: number): boolean => base ** Math.round(Math.log(group) / Math.log(base)) === group;
  return isSparse === 0 || [3, 5, 7].some(isPowerOf);
}

function parseInode(bytes: Buffer): Inode {
  const hasEpoch = bytes.length >= 0x8c && bytes.readUInt16LE(0x80) >= 0xc;
  return {
    mode: bytes.readUInt16LE(0x0),
    uid: bytes.readUInt16LE(0x2) + bytes.readUInt16LE(0x78) * 2 ** 16,
    gid: bytes.readUInt16LE(0x18) + bytes.readUInt16LE(0x7a) * 2 ** 16,
    sizeBytes: bytes.readUInt32LE(0x4) + bytes.readUInt32LE(0x6c) * 2 ** 32,
    mtime: bytes.readInt32LE(0x10) + (hasEpoch ? (bytes.readUInt32LE(0x88) & 3) * 2 ** 32 : 0),
    linkCount: bytes.readUInt16LE(0x1a),
    flags: bytes.readUInt32LE(0x20),
    map: bytes.subarray(0x28, 0x64),
  };
}
