import { sha256Hex } from '../../../base/sha256-hex.ts';
import { createByteReader, readSome, type ByteReader } from '../../../base/tar/byte-reader.ts';
import {
  formatTarEntry,
  isTarHeader,
  MalformedArchive,
  paddedBytes,
  readSize,
  readType,
  tarBlockBytes,
} from '../../../base/tar/header.ts';
import { formatPax, readExtensions, type PaxRecord } from '../../../base/tar/pax.ts';
import { HostError } from '../../exec/host-error.ts';
import { syntheticEntryMtimeMs, fileFlagsHeaderKey, maxFlagBytes } from './flags-entry.ts';

const longestFoldedPath = 3_000;
const longestPath = 2 * 65_536;
const maxHeaderBytes = 2 * maxFlagBytes;

export interface PathShorteningOptions {
  /** The name of the directory that holds the folded paths. It must not occur in the archive. */
  readonly stash: string;
  readonly allowsFlags: boolean;
}

/**
 * Rewrites a tarball so that tar can extract it although its paths are too long for system calls. A directory
 * that is too deep becomes `STASH/LEVEL/HASH`, and the file `STASH/LEVEL/HASH.to` holds the short path to which
 * it has to be renamed, highest level first. A list of file flags becomes `STASH/flags`. Confinement does not
 * depend on this: tar still checks every name.
 */
export async function* shortenLongTarPaths(
  archive: AsyncIterable<Buffer>,
  folding: PathShorteningOptions,
): AsyncGenerator<Buffer> {
  const chunks = archive[Symbol.asyncIterator]();
  try {
    yield* foldEntries(createByteReader(chunks), folding);
  } catch (error) {
    throw error instanceof MalformedArchive ? refuse(error.message) : error;
  } finally {
    await chunks.return?.();
  }
}

async function* foldEntries(reader: ByteReader, folding: PathShorteningOptions): AsyncGenerator<Buffer> {
  for (;;) {
    const { blocks: extensions, records } = await readExtensions(reader, maxHeaderBytes);
    // The end marker, or damage that tar reports.
    if (!isTarHeader(await reader.peek(tarBlockBytes))) break;
    const header = await reader.exactly(tarBlockBytes);
    yield* foldEntry({ extensions, records, header }, folding);
    const type = readType(header);
    // An old GNU sparse file continues its map in further blocks.
    for (let isContinued = type === 'S' && header[482] === 1; isContinued;) {
      const block = await reader.exactly(tarBlockBytes);
      isContinued = block[504] === 1;
      yield block;
    }
    const size = Number(find(records, 'size') ?? readSize(header));
    if (type !== '1' && type !== '5') yield* readSome(reader, paddedBytes(size));
  }
  yield* readSome(reader);
}

interface Entry {
  /** The blocks that precede the header, and their parsed records. */
  readonly extensions: readonly Buffer[];
  readonly records: readonly PaxRecord[];
  readonly header: Buffer;
}

function foldEntry(
  { extensions, records, header }: Entry,
  { stash, allowsFlags }: PathShorteningOptions,
): readonly Buffer[] {
  const flags = find(records, fileFlagsHeaderKey);
  if (flags !== undefined) {
    if (!allowsFlags)
      throw refuse('it has immutable or append-only files, which need a privileged container');
    return [formatTarEntry({ name: `${stash}/flags` }, Buffer.from(flags, 'base64'), syntheticEntryMtimeMs)];
  }
  const type = readType(header);
  // The target of a symbolic link is its content.
  const keys = ['path', 'GNU.sparse.name', ...(type === '1' ? ['linkpath'] : [])];
  const isLong = ([key, value]: PaxRecord): boolean => keys.includes(key) && value.length > longestFoldedPath;
  if (!records.some(isLong)) return [...extensions, header];
  const places = new Map<string, string>();
  const folded = records.map((record): PaxRecord => {
    const [key, path] = record;
    // A sparse file's real name is in `GNU.sparse.name`. Its `path` is a placeholder in a directory that does not exist.
    if (key === 'path' && find(records, 'GNU.sparse.name') !== undefined) return [key, 'sparse'];
    return isLong(record) ? [key, foldPath(path, type === '5', stash, places)] : record;
  });
  const notes = [...places].map(([name, to]) =>
    formatTarEntry({ name: `${name}.to` }, Buffer.from(`${to}/`, 'latin1'), syntheticEntryMtimeMs),
  );
  return [...notes, formatPax(folded), header];
}

/** Returns the short path, and records in `places` where each folded directory belongs. */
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

function refuse(cause: string): HostError {
  return new HostError('NotSupported', `cannot unpack the archive: ${cause}`);
}
