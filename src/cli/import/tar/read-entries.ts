import { paddedBytes, tarBlockBytes } from '../../../base/tar.ts';
import { cutOff, isZero, type ByteReader } from './byte-reader.ts';
import { entryTypes, showName, type Entry, type Piece } from './entry.ts';
import { damaged, isTarHeader, parseRecords, readCount, readNumber, readString } from './header-fields.ts';
import { readLayout, type Extent } from './read-extents.ts';

const mostHeaderBytes = 1024 * 1024;
const longestName = 4_096;
const mostFileBytes = 16 * 1024 ** 4;

const types = new Map<string, Entry['type']>([
  ...Object.entries(entryTypes).map(([type, letter]) => [letter, type as Entry['type']] as const), // its own keys
  ...['\0', '7', 'S'].map((letter) => [letter, 'file'] as const),
]);

/** Reads ustar, pax and the format of GNU tar, to the last byte: that is where a decompressor says whether all was right. */
export async function* readEntries(reader: ByteReader): AsyncGenerator<Entry> {
  for (;;) {
    const found = await readHeaders(reader);
    if (found === undefined) break;
    const { header, records } = found;
    const said = describe(header, records);
    const size = records.get('size');
    const declared = size === undefined ? readNumber(header, 124, 12) : readCount(size);
    const storedBytes = said.type === 'file' ? declared : 0;
    const { sizeBytes, extents } = await readLayout(reader, header, records, storedBytes);
    if (!(sizeBytes >= 0 && sizeBytes <= mostFileBytes))
      throw new Error(`${showName(said.name)} claims to have ${sizeBytes} bytes`);
    const pieces = readPieces(reader, extents);
    // Without "return": whoever stops reading early must not end it.
    yield { ...said, sizeBytes, content: { [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) } };
    while ((await pieces.next()).done !== true);
    await reader.exactly(paddedBytes(storedBytes) - storedBytes);
  }
  for (let rest; (rest = await reader.some(Infinity)) !== undefined;)
    if (!isZero(rest)) throw damaged('it has data after its end marker');
}

async function* readPieces(reader: ByteReader, extents: readonly Extent[]): AsyncGenerator<Piece> {
  for (const { at, lengthBytes } of extents) {
    for (let done = 0; done < lengthBytes;) {
      const bytes = await reader.some(lengthBytes - done);
      if (bytes === undefined) throw cutOff();
      yield { at: at + done, bytes };
      done += bytes.length;
    }
  }
}

/** The next header of an entry, with what those before it say of it. Undefined at the end. */
async function readHeaders(reader: ByteReader) {
  const records = new Map<string, string>();
  for (let readBytes = 0; ;) {
    const header = await reader.exactly(tarBlockBytes);
    if (isZero(header)) return undefined;
    if (!isTarHeader(header)) throw damaged('a header has the wrong checksum');
    const letter = header.toString('latin1', 156, 157);
    if (!'xgLKV'.includes(letter)) return { header, records };
    const sizeBytes = readNumber(header, 124, 12);
    readBytes += tarBlockBytes + sizeBytes;
    if (sizeBytes < 0 || readBytes > mostHeaderBytes) throw damaged('the headers of an entry are too long');
    const body = (await reader.exactly(paddedBytes(sizeBytes))).subarray(0, sizeBytes);
    if (letter === 'L') records.set('path', readString(body, 0, sizeBytes));
    if (letter === 'K') records.set('linkpath', readString(body, 0, sizeBytes));
    if (letter === 'x')
      for (const [key, value] of parseRecords(body.toString('latin1'))) records.set(key, value);
  }
}

function describe(
  header: Buffer,
  records: ReadonlyMap<string, string>,
): Omit<Entry, 'content' | 'sizeBytes'> {
  const name = cleanName(records.get('GNU.sparse.name') ?? records.get('path') ?? readName(header));
  const type = types.get(header.toString('latin1', 156, 157));
  if (type === undefined) throw new Error(`${showName(name)} has an unsupported file type`);
  const target = records.get('linkpath') ?? readString(header, 157, 100);
  const mtime = records.get('mtime') ?? String(readNumber(header, 136, 12));
  const readId = (key: string, at: number): number =>
    readCount(records.get(key) ?? String(readNumber(header, at, 8)));
  if (!/^-?\d{1,18}(\.\d+)?$/.test(mtime)) throw damaged(`${showName(name)} has an invalid time`);
  return {
    name,
    type,
    target: type === 'link' ? cleanName(target) : target,
    mode: readNumber(header, 100, 8) & 0o7777,
    uid: readId('uid', 108),
    gid: readId('gid', 116),
    mtime,
    isWhiteout: type === 'char' && readNumber(header, 329, 8) + readNumber(header, 337, 8) === 0,
    records: new Map([...records].filter(([key]) => /^SCHILY\.(xattr|acl)\./.test(key))),
  };
}

function readName(header: Buffer): string {
  // GNU tar has other things in the place of the prefix.
  const prefix = header.toString('latin1', 257, 263) === 'ustar\0' ? readString(header, 345, 155) : '';
  return `${prefix}/${readString(header, 0, 100)}`;
}

export function cleanName(name: string): string {
  if (name.length > longestName) throw new Error(`the name ${showName(name)}… is too long`);
  const parts = name.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..') || name.includes('\0'))
    throw new Error(`the path ${showName(name)} points outside the archive`);
  return parts.join('/');
}
