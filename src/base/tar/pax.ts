import type { ByteReader } from './byte-reader.ts';
import {
  malformedArchiveError,
  formatTarEntry,
  isTarHeader,
  paddedBytes,
  readSize,
  readString,
  readType,
  tarBlockBytes,
} from './header.ts';

/** A record of an extended header. A key may occur more than once, and the last value counts. */
export type PaxRecord = readonly [key: string, value: string];

const longNameKeys: Readonly<Record<string, string>> = { K: 'linkpath', L: 'path' };

/** Consumes the extended headers before an entry, and returns their blocks and records. GNU's long names count as records. */
export async function readExtensions(reader: ByteReader, maxBytes: number) {
  const blocks: Buffer[] = [];
  let records: PaxRecord[] = [];
  for (let readBytes = 0; ;) {
    const header = await reader.peek(tarBlockBytes);
    const type = readType(header);
    if (!/[xgLKV]/.test(type) || !isTarHeader(header)) return { blocks, records };
    const sizeBytes = readSize(header);
    readBytes += tarBlockBytes + sizeBytes;
    if (sizeBytes < 0 || readBytes > maxBytes)
      throw malformedArchiveError('the headers of an entry are too long');
    const block = await reader.exactly(tarBlockBytes + paddedBytes(sizeBytes));
    const body = block.subarray(tarBlockBytes, tarBlockBytes + sizeBytes);
    const key = longNameKeys[type];
    if (key !== undefined) records.push([key, readString(body, 0, sizeBytes)]);
    if (type === 'x') records = records.concat(parseRecords(body.toString('latin1')));
    blocks.push(block);
  }
}

/** Parses pax records. Each is "LENGTH KEY=VALUE\n", where LENGTH counts the whole record. */
export function parseRecords(text: string): readonly PaxRecord[] {
  const records: PaxRecord[] = [];
  for (let at = 0; at < text.length;) {
    const digits = /^\d{1,8}(?= )/.exec(text.slice(at, at + 9))?.[0] ?? '';
    const end = at + Number(digits);
    const record = text.slice(at + digits.length + 1, end - 1);
    const equals = record.indexOf('=');
    if (digits === '' || end <= at || text[end - 1] !== '\n' || equals < 1)
      throw malformedArchiveError('an extended header is truncated');
    records.push([record.slice(0, equals), record.slice(equals + 1)]);
    at = end;
  }
  return records;
}

export function readCount(digits: string): number {
  if (!/^\d{1,15}$/.test(digits)) throw malformedArchiveError('a header has an invalid number');
  return Number(digits);
}

/** The extended header for the next entry; empty if there are no records. */
export function formatPax(records: readonly PaxRecord[]): Buffer {
  if (records.length === 0) return Buffer.alloc(0);
  return formatTarEntry({ name: 'PaxHeader', type: 'x' }, Buffer.from(formatRecords(records), 'latin1'));
}

export function formatRecords(records: readonly PaxRecord[]): string {
  const lines = records.map(([key, value]) => {
    const rest = ` ${key}=${value}\n`;
    // The length counts its own digits.
    const guess = rest.length + String(rest.length).length;
    return `${rest.length + String(guess).length}${rest}`;
  });
  return lines.join('');
}
