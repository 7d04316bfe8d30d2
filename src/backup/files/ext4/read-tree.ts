import { describeFile, printableEntryName, type Entry } from '../../../base/tar/entry.ts';
import { findRelativePath } from '../read-subtree.ts';
import { corruptFileSystemError, type FileSystem, type Inode } from './file-system.ts';
import { readContent } from './read-content.ts';

const rootInode = 2;
const longestName = 4_096;
const maxFileBytes = 16 * 1024 ** 4;
/** The file types, keyed by the upper bits of the mode. Sockets are left out, as in the backup of a container. */
const types = new Map<number, Entry['type']>([
  [0x1, 'fifo'],
  [0x2, 'char'],
  [0x4, 'directory'],
  [0x6, 'block'],
  [0x8, 'file'],
  [0xa, 'symlink'],
]);

/** Yields the entries on the way to `wanted` and below it, each directory directly before its content. */
export function readTree(fileSystem: FileSystem, wanted: string): AsyncGenerator<Entry> {
  /** The first name of each file that has several hard links. */
  const firstNames = new Map<number, string>();
  const directories = new Set<number>();
  const isWanted = (name: string): boolean =>
    name === wanted || (findRelativePath(name, wanted) ?? findRelativePath(wanted, name)) !== undefined;
  async function* visit(name: string, number: number): AsyncGenerator<Entry, undefined, undefined> {
    if (name.length > longestName) throw new Error(`the path /${printableEntryName(name)}… is too long`);
    const inode = await fileSystem.readInode(number);
    const entry = await describe(fileSystem, name, inode);
    if (entry === undefined) return;
    if (entry.type !== 'directory') {
      const target = firstNames.get(number);
      if (inode.linkCount > 1 && target === undefined) firstNames.set(number, name);
      return yield target === undefined
        ? entry
        : { ...entry, type: 'link', target, sizeBytes: 0, content: [] };
    }
    if (directories.has(number))
      throw corruptFileSystemError(`directory /${printableEntryName(name)} has two names`);
    directories.add(number);
    yield entry;
    for await (const [own, child] of readDirectory(fileSystem, inode)) {
      const below = name === '' ? own : `${name}/${own}`;
      if (isWanted(below)) yield* visit(below, child);
    }
  }
  return visit('', rootInode);
}

async function describe(fileSystem: FileSystem, name: string, inode: Inode): Promise<Entry | undefined> {
  const { mode, uid, gid, mtime, sizeBytes } = inode;
  const type = types.get(mode >> 12);
  if (type === undefined) return undefined;
  const entry = { ...describeFile(name, 0, []), type, mode: mode & 0o7777, uid, gid, mtime: String(mtime) };
  if (sizeBytes > (type === 'symlink' ? longestName : maxFileBytes))
    throw corruptFileSystemError(`/${printableEntryName(name)} claims to have ${sizeBytes} bytes`);
  if (type === 'file') return { ...entry, sizeBytes, content: readContent(fileSystem, inode) };
  return type === 'symlink' ? { ...entry, target: await readTarget(fileSystem, inode) } : entry;
}

async function readTarget(fileSystem: FileSystem, inode: Inode): Promise<string> {
  if (inode.sizeBytes < inode.map.length) return inode.map.toString('latin1', 0, inode.sizeBytes);
  let target = '';
  for await (const { bytes } of readContent(fileSystem, inode)) target += bytes.toString('latin1');
  return target;
}

/** The nodes of a hashed directory's index look like unused entries, so every directory can be read as a list. */
async function* readDirectory(
  fileSystem: FileSystem,
  inode: Inode,
): AsyncGenerator<readonly [string, number]> {
  for await (const { bytes } of readContent(fileSystem, inode))
    for (let at = 0; at + 8 <= bytes.length;) {
      const number = bytes.readUInt32LE(at);
      const stored = bytes.readUInt16LE(at + 4);
      const nameBytes = bytes.readUInt8(at + 6);
      // An entry that spans a whole 64 KiB block stores 0 or 0xffff, because that length does not fit in 16 bits.
      const lengthBytes = stored === 0 || stored === 0xffff ? fileSystem.blockBytes : stored;
      const name = bytes.toString('latin1', at + 8, at + 8 + nameBytes);
      if (lengthBytes < 8 + nameBytes || (number !== 0 && !/^[^/\0]+$/.test(name)))
        throw corruptFileSystemError('a directory entry is invalid');
      if (number !== 0 && name !== '.' && name !== '..') yield [name, number];
      at += lengthBytes;
    }
}
