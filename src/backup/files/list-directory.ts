import { posix } from 'node:path';
import type { FileEntry } from '../../api/instance/file-entry.ts';
import { compareText } from '../../base/compare-text.ts';
import type { Entry } from '../../base/tar/entry.ts';
import type { Disk } from './open-disk.ts';
import { findRelativePath, readSubtree } from './read-subtree.ts';

export interface ListedFile extends FileEntry {
  /** The target of a symbolic link. For a hard link, the path of the file's first name, whose entry has the size. */
  readonly target?: string;
}

const maxEntries = 1_000_000;

/** Returns the entries of a directory, or the file itself. */
export async function listDirectory(disk: Disk, name: string): Promise<readonly ListedFile[]> {
  const listed: ListedFile[] = [];
  let top: string | undefined;
  // Headers have their own checksums, so a listing need not read to the end.
  for await (const entry of readSubtree({ ...disk, isVerifiedAtEnd: false }, name)) {
    if (top === undefined && entry.type !== 'directory') return [describe(entry)];
    top ??= entry.name;
    if (findRelativePath(top, entry.name)?.includes('/') === false) listed.push(describe(entry));
    if (listed.length > maxEntries) throw new Error(`the directory has more than ${maxEntries} entries`);
  }
  return listed.toSorted((a, b) => compareText(a.name, b.name));
}

function describe({ name, type, target, mode, uid, gid, sizeBytes, mtime }: Entry): ListedFile {
  return {
    name: decode(posix.basename(name)),
    type: type === 'link' ? 'hardlink' : type,
    mode,
    user: uid,
    group: gid,
    sizeBytes,
    modifiedMs: Math.floor(Number(mtime) * 1_000),
    ...(type === 'link' && { target: `/${decode(target)}` }),
    ...(type === 'symlink' && { target: decode(target) }),
  };
}

function decode(name: string): string {
  return Buffer.from(name, 'latin1').toString();
}
