import path from 'node:path';
import { paddedBytes, readTarHeader, readType, tarBlockBytes, tarEnd } from '../../../base/tar/header.ts';
import { formatRecords, parseRecords } from '../../../base/tar/pax.ts';

const types = { file: '0', link: '2', directory: '5', records: 'x' } as const;
const maxRecordBytes = 16_384;

/**
 * Passes an archive through as long as it matches what `native/muster-session/tar.c` writes: one tree called `top`, of
 * files, directories and symlinks. In a VM, the guest's root writes the archive, so anything that tar could parse
 * differently is rejected.
 */
export async function* checkPulledTree(chunks: AsyncIterable<Buffer>, top: string): AsyncGenerator<Buffer> {
  const tree = new Tree(Buffer.from(top).toString('latin1'));
  let held = Buffer.alloc(0);
  let contentBytes = 0;
  let hasEnded = false;
  for await (const chunk of chunks) {
    if (!hasEnded) held = Buffer.concat([held, chunk]);
    while (!hasEnded && held.length > 0) {
      if (contentBytes === 0) {
        const entry = readEntry(held);
        hasEnded = entry === 'end';
        if (typeof entry === 'string') break;
        tree.enter(entry);
        contentBytes = entry.wholeBytes;
      }
      const passed = held.subarray(0, contentBytes);
      held = held.subarray(passed.length);
      contentBytes -= passed.length;
      yield passed;
    }
  }
  if (!hasEnded) throw refusal('is truncated');
  yield Buffer.from(tarEnd);
}

interface Entry {
  /** The name as raw bytes, which need not be valid text. */
  readonly name: string;
  readonly type: string;
  /** The entry's size including its headers. */
  readonly wholeBytes: number;
}

class Tree {
  readonly #top: string;
  /** The ancestors of the last entry. Each directory precedes its contents, and so replaces a symlink from an earlier pull. */
  #open: string[] = [];

  constructor(top: string) {
    this.#top = top;
  }

  enter({ name: written, type }: Entry): void {
    const name = type === types.directory ? written.replace(/\/$/, '') : written;
    const parent = path.posix.dirname(name);
    const last = path.posix.basename(name);
    const depth = name === this.#top ? 0 : this.#open.indexOf(parent) + 1;
    const isBelow = depth > 0 && name === `${parent}/${last}` && !['', '.', '..'].includes(last);
    if (name !== this.#top && !isBelow) throw refusal(`has ${encodeURI(name)}, which was not requested`);
    this.#open = [...this.#open.slice(0, depth), ...(type === types.directory ? [name] : [])];
  }
}

function readEntry(bytes: Buffer): Entry | 'end' | 'unfinished' {
  const first = readHeader(bytes);
  if (typeof first === 'string') return first;
  const recordBytes = first.type === types.records ? first.sizeBytes : 0;
  if (recordBytes > maxRecordBytes) throw refusal('has a name that is too long');
  const start = recordBytes === 0 ? 0 : tarBlockBytes + paddedBytes(recordBytes);
  const header = readHeader(bytes.subarray(start));
  if (typeof header === 'string') return header;
  const records = readRecords(bytes.toString('latin1', tarBlockBytes, tarBlockBytes + recordBytes));
  const name = records.get('path') ?? header.name;
  const sizeBytes = Number(records.get('size') ?? header.sizeBytes);
  const { type } = header;
  const isEmpty = (type === types.directory || type === types.link) && sizeBytes === 0;
  if (type !== types.file && !isEmpty)
    throw refusal(`has ${encodeURI(name)}, which is not a file, directory or symbolic link`);
  return { name, type, wholeBytes: start + tarBlockBytes + paddedBytes(sizeBytes) };
}

function readHeader(bytes: Buffer) {
  if (bytes.length < tarBlockBytes) return 'unfinished';
  const header = readTarHeader(bytes.subarray(0, tarBlockBytes));
  if (header === undefined) return 'end';
  const text = bytes.toString('latin1', 0, tarBlockBytes);
  // Require plain octal mode, owners, size, time and checksum, and only zeros after the magic, where a name prefix could be.
  if (!/^.{100}([0-7]{7}\0){3}([0-7]{11}\0){2}[0-7]{6}\0.{102}ustar\0[0]{2}\0+$/s.test(text))
    throw refusal('has a header in an unknown format');
  return { ...header, type: readType(bytes) };
}

function readRecords(text: string): ReadonlyMap<string, string> {
  const unknown = (): Error => refusal('has a record in an unknown format');
  let records;
  try {
    records = parseRecords(text);
  } catch {
    throw unknown();
  }
  const isKnown = records.every((record) =>
    /^((link)?path=[^\0]+|(size|uid|gid)=\d{1,15})$/.test(record.join('=')),
  );
  // Re-encode and compare, which detects a repeated key or a length with leading zeros.
  if (!isKnown || formatRecords([...new Map(records)]) !== text) throw unknown();
  return new Map(records);
}

function refusal(what: string): Error {
  return new Error(`the archive from the instance ${what}; the rest of it was not unpacked`);
}
