import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError } from '../../exec/host-error.ts';
import {
  blockBytes,
  encodeEntry,
  encodePax,
  flagsKey,
  mostFlagBytes,
  pad,
  parsePax,
  readSize,
  type PaxRecord,
} from './tar-entries.ts';

const longestFoldedPath = 3_000;
const longestPath = 2 * 65_536;
const mostHeaderBytes = 2 * mostFlagBytes;
const longNameKeys: Readonly<Record<string, string>> = { K: 'linkpath', L: 'path' };

export interface Folding {
  /** A name that does not occur in the archive. */
  readonly stash: string;
  readonly allowsFlags: boolean;
}

/**
 * Rewrites a tarball so that tar can extract it, although it has paths that no system call takes. A directory that is too deep
 * becomes `STASH/LEVEL/HASH`, and the file `STASH/LEVEL/HASH.to` holds the short path to which it has to be renamed, highest level
 * first. A list of file flags becomes `STASH/flags`. Confinement does not depend on this: tar still checks every name.
 */
export async function* foldPaths(archive: AsyncIterable<Buffer>, folding: Folding): AsyncGenerator<Buffer> {
  await using reader = new Reader(archive);
  for (;;) {
    const entry = await readEntry(reader);
    const { header, records } = entry;
    if (header.length < blockBytes || header.every((byte) => byte === 0)) {
      yield header;
      yield* reader.pass(Infinity);
      return;
    }
    yield* foldEntry(entry, folding);
    const type = typeOf(header);
    // An old GNU sparse file continues its map in further blocks.
    for (let isContinued = type === 'S' && header[482] === 1; isContinued;) {
      const block = await reader.take(blockBytes);
      isContinued = block[504] === 1;
      yield block;
    }
    const size = Number(find(records, 'size') ?? readSize(header));
    if (type !== '1' && type !== '5') yield* reader.pass(pad(size));
  }
}

interface Entry {
  /** The blocks that precede the header, and what they say. */
  readonly extensions: readonly Buffer[];
  readonly records: readonly PaxRecord[];
  readonly header: Buffer;
}

async function readEntry(reader: Reader): Promise<Entry> {
  const extensions: Buffer[] = [];
  let records: PaxRecord[] = [];
  for (let bytes = 0; ;) {
    const header = await reader.take(blockBytes);
    const key = longNameKeys[typeOf(header)];
    if (key === undefined && typeOf(header) !== 'x') return { extensions, records, header };
    const size = readSize(header);
    bytes += blockBytes + size;
    if (size < 0 || bytes > mostHeaderBytes) throw refuse('an extended header is too large');
    const body = await reader.take(pad(size));
    const text = body.toString('latin1', 0, size);
    const more = key === undefined ? parsePax(text) : [[key, text.split('\0')[0] ?? ''] as const];
    if (more === undefined) throw refuse('an extended header is malformed');
    records = records.concat(more);
    extensions.push(header, body);
  }
}

function foldEntry(
  { extensions, records, header }: Entry,
  { stash, allowsFlags }: Folding,
): readonly Buffer[] {
  const flags = find(records, flagsKey);
  if (flags !== undefined) {
    if (!allowsFlags)
      throw refuse('it has immutable or append-only files, which need a privileged container');
    return [encodeEntry(`${stash}/flags`, '0', Buffer.from(flags, 'base64'))];
  }
  const type = typeOf(header);
  // The target of a symbolic link is its content.
  const keys = ['path', 'GNU.sparse.name', ...(type === '1' ? ['linkpath'] : [])];
  const isLong = ([key, value]: PaxRecord): boolean => keys.includes(key) && value.length > longestFoldedPath;
  if (!records.some(isLong)) return [...extensions, header];
  const places = new Map<string, string>();
  const folded = records.map((record): PaxRecord => {
    const [key, path] = record;
    // This one only stands in for the real name, and its directory does not exist.
    if (key === 'path' && find(records, 'GNU.sparse.name') !== undefined) return [key, 'sparse'];
    return isLong(record) ? [key, foldPath(path, type === '5', stash, places)] : record;
  });
  const notes = [...places].map(([name, to]) =>
    encodeEntry(`${name}.to`, '0', Buffer.from(`${to}/`, 'latin1')),
  );
  return [...notes, encodePax(folded), header];
}

/** Returns the short path, and adds to `places` where each directory on the way belongs. */
function foldPath(path: string, isDirectory: boolean, stash: string, places: Map<string, string>): string {
  const names = path.split('/').filter((name) => name !== '' && name !== '.');
  if (names.includes('..')) throw refuse('a path contains ".."');
  if (path.length > longestPath) throw refuse('a path is too long');
  let short = '.';
  let level = 0;
  for (const [index, name] of names.entries()) {
    short += `/${name}`;
    if (short.length <= longestFoldedPath || (index === names.length - 1 && !isDirectory)) continue;
    const folded = `${stash}/${++level}/${sha256Hex(short)}`;
    places.set(folded, short);
    short = folded;
  }
  return short;
}

function find(records: readonly PaxRecord[], wanted: string): string | undefined {
  return records.findLast(([key]) => key === wanted)?.[1];
}

function typeOf(header: Buffer): string {
  return header.toString('latin1', 156, 157);
}

function refuse(cause: string): HostError {
  return new HostError('NotSupported', `cannot unpack the archive: ${cause}`);
}

class Reader implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterable<Buffer>) {
    this.#chunks = source[Symbol.asyncIterator]();
  }

  /** Yields fewer bytes only at the end. */
  async *pass(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next();
        if (next.done === true) return;
        this.#rest = next.value;
      }
      const part = this.#rest.subarray(0, Math.min(left, this.#rest.length));
      this.#rest = this.#rest.subarray(part.length);
      left -= part.length;
      yield part;
    }
  }

  async take(bytes: number): Promise<Buffer> {
    return Buffer.concat(await Array.fromAsync(this.pass(bytes)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }
}
