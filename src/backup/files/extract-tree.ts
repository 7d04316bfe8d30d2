import { link, lstat, lutimes, mkdir, symlink } from 'node:fs/promises';
import { printableEntryName, type Entry } from '../../base/tar/entry.ts';
import { malformedArchiveError } from '../../base/tar/header.ts';
import type { Disk } from './open-disk.ts';
import { findRelativePath, readSubtree } from './read-subtree.ts';
import { readTime, writeFile } from './write-file.ts';

/** Reports an entry that is not extracted. `isLoss` is false if the entry has no content. */
export type ReportSkippedEntry = (name: string, reason: string, isLoss: boolean) => void;

/** PATH_MAX, without the NUL. */
const longestPath = 4_095;
/** The memory limit for the names of hard links whose target is outside the extracted tree. They wait for a second read. */
const maxHeldBytes = 256 * 1024 ** 2;

/**
 * Extracts a file or directory as `root`, which must not exist, in a directory that no other user can write to. The disk is
 * untrusted: each entry is created exclusively, and only in a directory that was created here, so no link is ever followed.
 */
export async function extractTree(
  disk: Disk,
  name: string,
  root: string,
  skip: ReportSkippedEntry,
): Promise<void> {
  const tree = new Tree(root, skip);
  for await (const entry of readSubtree(disk, name)) await tree.add(entry);
  await tree.leave(0);
  if (tree.awaited.size === 0) return;
  for await (const entry of disk.read()) {
    await tree.supply(entry);
    if (tree.awaited.size === 0 && !disk.isVerifiedAtEnd) return;
  }
  const [lacking] = tree.awaited.keys();
  if (lacking !== undefined)
    throw malformedArchiveError(`it has a hard link to /${printableEntryName(lacking)}, which is not a file`);
}

class Tree {
  /**
   * Hard links that need a second read, by their target. The target is outside the tree, and was skipped
   * before the link was seen.
   */
  readonly awaited = new Map<string, string[]>();
  readonly #root: Buffer;
  readonly #skip: ReportSkippedEntry;
  /** The directories on the way to the last entry. */
  readonly #open: Pick<Entry, 'mtime' | 'name'>[] = [];
  #top: string | undefined;
  #heldBytes = 0;

  constructor(root: string, skip: ReportSkippedEntry) {
    this.#root = Buffer.from(root);
    this.#skip = skip;
  }

  async add(entry: Entry): Promise<void> {
    const { name, type, mode, mtime } = entry;
    this.#top ??= name;
    if (this.#locate(name).length > longestPath) {
      this.#skip(name, 'its path is too long', true);
      return;
    }
    if (name !== this.#top) {
      const depth = this.#open.findLastIndex((one) => one.name === parentOf(name)) + 1;
      if (depth === 0) throw malformedArchiveError(`/${printableEntryName(name)} is not in a directory`);
      await this.leave(depth);
    }
    if (type === 'directory') {
      // The directory's owner gets full access, to be able to fill the directory and to remove it.
      await mkdir(this.#locate(name), (mode & 0o777) | 0o700);
      this.#open.push({ name, mtime });
    } else if (type === 'link') await this.#addLink(entry);
    else await this.#create(name, entry);
  }

  /** A directory's modification time is set once all its entries are created. */
  async leave(depth: number): Promise<void> {
    for (const one of this.#open.splice(depth))
      if (one.name !== '') await lutimes(this.#locate(one.name), readTime(one), readTime(one));
  }

  /** Creates the hard links that wait for this entry. */
  async supply(entry: Entry): Promise<void> {
    const names = this.awaited.get(entry.name);
    if (names === undefined || entry.type === 'directory' || entry.type === 'link') return;
    this.awaited.delete(entry.name);
    let first: string | undefined;
    for (const name of names) {
      const parent = this.#locate(parentOf(name));
      const { atime, mtime } = await lstat(parent);
      if (first !== undefined) await link(this.#locate(first), this.#locate(name));
      else if (await this.#create(name, entry)) first = name;
      await lutimes(parent, atime, mtime);
    }
  }

  /** Returns false if the entry is skipped. */
  async #create(name: string, entry: Entry): Promise<boolean> {
    const path = this.#locate(name);
    if (entry.type === 'file') await writeFile(path, entry);
    else if (entry.type === 'symlink') {
      await symlink(Buffer.from(entry.target, 'latin1'), path);
      await lutimes(path, readTime(entry), readTime(entry));
    } else {
      this.#skip(name, 'it is a device or a FIFO', false);
      return false;
    }
    return true;
  }

  async #addLink({ name, target }: Entry): Promise<void> {
    if (await this.#hasFile(target)) return link(this.#locate(target), this.#locate(name));
    this.#heldBytes += name.length + target.length + 100;
    if (this.#heldBytes > maxHeldBytes)
      throw new Error('it has too many hard links to files in other directories; pull a parent directory');
    const names = this.awaited.get(target) ?? [];
    names.push(name);
    this.awaited.set(target, names);
  }

  /** Checks each directory on the way: through a symbolic link, the target would be a file of this host. */
  async #hasFile(name: string): Promise<boolean> {
    const top = this.#top ?? '';
    if (findRelativePath(top, name) === undefined) return false;
    const look = (one: string) => lstat(this.#locate(one)).catch(() => undefined);
    for (let parent = parentOf(name); parent !== top; parent = parentOf(parent))
      if ((await look(parent))?.isDirectory() !== true) return false;
    return (await look(name))?.isDirectory() === false;
  }

  #locate(name: string): Buffer {
    const rest = findRelativePath(this.#top ?? '', name);
    return rest === undefined ? this.#root : Buffer.concat([this.#root, Buffer.from(`/${rest}`, 'latin1')]);
  }
}

function parentOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('/')));
}
