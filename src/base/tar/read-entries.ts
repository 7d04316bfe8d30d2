import { truncatedArchiveError, isZero, readSome, type ByteReader } from './byte-reader.ts';
import { entryTypes, printableEntryName, type Entry, type ContentChunk } from './entry.ts';
import {
  malformedArchiveError,
  isTarHeader,
  paddedBytes,
  readNumber,
  readSize,
  readString,
  readType,
  tarBlockBytes,
} from './header.ts';
import { readCount, readExtensions } from './pax.ts';
import { readSparseFileLayout, type Extent } from './read-extents.ts';

const maxHeaderBytes = 1024 * 1024;
const longestPath = 4_096;
const maxFileBytes = 16 * 1024 ** 4;

const types = new Map<string, Entry['type']>([
  ...Object.entries(entryTypes).map(([type, letter]) => [letter, type as Entry['type']] as const), // the keys of `entryTypes`
  ...['\0', '7', 'S'].map((letter) => [letter, 'file'] as const),
]);

/** Reads ustar, pax and GNU tar archives. Consumes the input to its last byte, where a decompressor verifies its checksum. */
export async function* readEntries(reader: ByteReader, longestName = longestPath): AsyncGenerator<Entry> {
  for (;;) {
    const records = new Map((await readExtensions(reader, maxHeaderBytes)).records);
    const header = await reader.exactly(tarBlockBytes);
    if (isZero(header)) break;
    if (!isTarHeader(header)) throw malformedArchiveError('a header has the wrong checksum');
    const said = describe(header, records, longestName);
    const size = records.get('size');
    const declared = size === undefined ? readSize(header) : readCount(size);
    const storedBytes = said.type === 'file' ? declared : 0;
    const { sizeBytes, extents } = await readSparseFileLayout(reader, header, records, storedBytes);
    if (!(sizeBytes >= 0 && sizeBytes <= maxFileBytes))
      throw new Error(`${printableEntryName(said.name)} claims to have ${sizeBytes} bytes`);
    const pieces = readPieces(reader, extents);
    // The content iterator has no `return` method, so a caller's `break` leaves it open for the loop below to drain.
    const content = { [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) };
    yield { ...said, sizeBytes, extents, content };
    while ((await pieces.next()).done !== true);
    await reader.exactly(paddedBytes(storedBytes) - storedBytes);
  }
  for await (const rest of readSome(reader))
    if (!isZero(rest)) throw malformedArchiveError('it has data after its end marker');
}

async function* readPieces(reader: ByteReader, extents: readonly Extent[]): AsyncGenerator<ContentChunk> {
  for (const { at, lengthBytes } of extents) {
    for (let done = 0; done < lengthBytes;) {
      const bytes = await reader.some(lengthBytes - done);
      if (bytes === undefined) throw truncatedArchiveError();
      yield { at: at + done, bytes };
      done += bytes.length;
    }
  }
}

function describe(
  header: Buffer,
  records: ReadonlyMap<string, string>,
  longestName: number,
): Omit<Entry, 'content' | 'sizeBytes'> {
  const name = cleanName(
    records.get('GNU.sparse.name') ?? records.get('path') ?? readName(header),
    longestName,
  );
  const type = types.get(readType(header));
  if (type === undefined) throw new Error(`${printableEntryName(name)} has an unsupported file type`);
  const target = records.get('linkpath') ?? readString(header, 157, 100);
  const mtime = records.get('mtime') ?? String(readNumber(header, 136, 12));
  const readId = (key: string, at: number): number =>
    readCount(records.get(key) ?? String(readNumber(header, at, 8)));
  if (!/^-?\d{1,18}(\.\d+)?$/.test(mtime))
    throw malformedArchiveError(`${printableEntryName(name)} has an invalid time`);
  return {
    name,
    type,
    target: type === 'link' ? cleanName(target, longestName) : target,
    mode: readNumber(header, 100, 8) & 0o7777,
    uid: readId('uid', 108),
    gid: readId('gid', 116),
    mtime,
    isWhiteout: type === 'char' && readNumber(header, 329, 8) + readNumber(header, 337, 8) === 0,
    records: new Map([...records].filter(([key]) => /^SCHILY\.(xattr|acl)\./.test(key))),
  };
}

function readName(header: Buffer): string {
  // Only POSIX ustar headers have a name prefix. GNU tar's format stores other data in that field.
  const prefix = header.toString('latin1', 257, 263) === 'ustar\0' ? readString(header, 345, 155) : '';
  return `${prefix}/${readString(header, 0, 100)}`;
}

export function cleanName(name: string, longestName = longestPath): string {
  if (name.length > longestName) throw new Error(`the name ${printableEntryName(name)}… is too long`);
  const parts = name.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..') || name.includes('\0'))
    throw new Error(`the path ${printableEntryName(name)} points outside the archive`);
  return parts.join('/');
}
