import { posix } from 'node:path';
import { describeFile, showName, type Entry } from '../../base/tar/entry.ts';
import type { Disk } from './open-disk.ts';

/** Each link costs another read from the start. */
const mostLinks = 16;

/** A user's path as the name of an entry. */
export function nameEntry(path: string): string {
  return resolve(Buffer.from(path).toString('latin1'));
}

/** Returns the rest of a name below a directory, or undefined if it is not below it. */
export function findBelow(directory: string, name: string): string | undefined {
  if (directory === '') return name === '' ? undefined : name;
  return name.startsWith(`${directory}/`) ? name.slice(directory.length + 1) : undefined;
}

/** Yields the entry with that name, and then everything below it. Links on the way are resolved within the disk. */
export async function* readSubtree(disk: Disk, name: string): AsyncGenerator<Entry> {
  let wanted: string | undefined = name;
  for (let links = 0; wanted !== undefined; links += 1) {
    if (links > mostLinks) throw new Error(`/${showName(name)} leads through more than ${mostLinks} links`);
    wanted = yield* readOnce(disk, wanted, name);
  }
}

/** Returns the name to look for next if it meets a link. */
async function* readOnce(
  disk: Disk,
  wanted: string,
  asked: string,
): AsyncGenerator<Entry, string | undefined> {
  let state: 'before' | 'inside' | 'after' = wanted === '' ? 'inside' : 'before';
  // An archive may have its root twice, or not at all.
  if (wanted === '') yield { ...describeFile('', 0, []), type: 'directory', mode: 0o755 };
  for await (const entry of disk.read()) {
    if (entry.name === '') continue;
    if (state === 'before') {
      const rest = entry.name === wanted ? '' : findBelow(entry.name, wanted);
      if (rest === undefined) continue;
      if (entry.type === 'link') return resolve(entry.target, rest);
      if (entry.type === 'symlink') return resolve(resolve(posix.dirname(entry.name), entry.target), rest);
      if (rest !== '') continue;
      yield entry;
      state = entry.type === 'directory' ? 'inside' : 'after';
    } else if (state === 'inside' && findBelow(wanted, entry.name) !== undefined) yield entry;
    else state = 'after';
    if (state === 'after' && !disk.isVerifiedAtEnd) break;
  }
  if (state !== 'before') return undefined;
  const via = wanted === asked ? '' : `, to which /${showName(asked)} links,`;
  throw new Error(`/${showName(wanted)}${via} not found`);
}

function resolve(...parts: readonly string[]): string {
  return posix.resolve('/', ...parts).slice(1);
}
