import { posix } from 'node:path';
import { describeFile, printableEntryName, type Entry } from '../../base/tar/entry.ts';
import type { Disk } from './open-disk.ts';

/** The limit of symlinks to follow. Each one costs another read of the backup from its start. */
const maxLinks = 16;

/** Converts a user's path to the name of an entry. */
export function pathToEntryName(path: string): string {
  return resolve(Buffer.from(path).toString('latin1'));
}

/** Returns the rest of a name below a directory, or undefined if it is not below it. */
export function findRelativePath(directory: string, name: string): string | undefined {
  if (directory === '') return name === '' ? undefined : name;
  return name.startsWith(`${directory}/`) ? name.slice(directory.length + 1) : undefined;
}

/** Yields the entry with that name, and then everything below it. Links on the way are resolved within the disk. */
export async function* readSubtree(disk: Disk, name: string): AsyncGenerator<Entry> {
  let wanted = name;
  for (let links = 0; links <= maxLinks; links += 1) {
    const entries = withRoot(disk.read(wanted));
    try {
      const found = await seek(entries, wanted);
      if (found === undefined) {
        const via = wanted === name ? '' : `, to which /${printableEntryName(name)} links,`;
        throw new Error(`/${printableEntryName(wanted)}${via} not found`);
      }
      if (typeof found !== 'string') return yield* readBelow(found, entries, disk.isVerifiedAtEnd);
      wanted = found;
    } finally {
      await entries.return(undefined);
    }
  }
  throw new Error(`/${printableEntryName(name)} leads through more than ${maxLinks} links`);
}

/** Yields exactly one root entry first, because an archive may have its root twice, or not at all. */
async function* withRoot(entries: AsyncIterable<Entry>): AsyncGenerator<Entry, undefined> {
  yield { ...describeFile('', 0, []), type: 'directory', mode: 0o755 };
  for await (const entry of entries) if (entry.name !== '') yield entry;
}

/** Returns the entry, or the name to look for instead if a link is on the way. */
async function seek(
  entries: AsyncIterator<Entry, undefined>,
  wanted: string,
): Promise<Entry | string | undefined> {
  for (;;) {
    const { value: entry } = await entries.next();
    if (entry === undefined) return undefined;
    const rest = entry.name === wanted ? '' : findRelativePath(entry.name, wanted);
    if (rest === undefined) continue;
    if (entry.type === 'link') return resolve(entry.target, rest);
    if (entry.type === 'symlink') return resolve(posix.dirname(entry.name), entry.target, rest);
    if (rest === '') return entry;
  }
}

async function* readBelow(
  top: Entry,
  rest: AsyncIterable<Entry>,
  readsAll: boolean,
): AsyncGenerator<Entry, undefined> {
  yield top;
  let isInside = top.type === 'directory';
  for await (const entry of rest) {
    isInside &&= findRelativePath(top.name, entry.name) !== undefined;
    if (isInside) yield entry;
    else if (!readsAll) return;
  }
}

function resolve(...parts: readonly string[]): string {
  return posix.resolve('/', ...parts).slice(1);
}
