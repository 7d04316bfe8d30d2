import { tarBlockBytes, tarPadding } from '../../../base/tar.ts';
import { entryTypes, type Entry } from './entry.ts';
import { formatRecord, sumHeader } from './header-fields.ts';
import type { Extent } from './read-extents.ts';

/** All that goes before the bytes of these extents, in pax; a file with holes as GNU tar has it there. */
export function formatHeaders(entry: Entry, extents: readonly Extent[]): Buffer {
  const dataBytes = extents.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
  const isSparse = dataBytes < entry.sizeBytes;
  const map = isSparse ? formatMap(entry, extents) : Buffer.alloc(0);
  const name = `./${entry.name}`;
  const target = entry.type === 'link' ? `./${entry.target}` : entry.target;
  const header = beginHeader(name, entryTypes[entry.type]);
  const records = [...entry.records];
  const put = (key: string, value: string, at: number, digits: number): void => {
    const fits = /^\d+$/.test(value) && Number(value) < 8 ** digits;
    writeOctal(header, fits ? Number(value) : 0, at, digits);
    if (!fits) records.push([key, value]);
  };
  writeOctal(header, entry.mode, 100, 7);
  put('uid', String(entry.uid), 108, 7);
  put('gid', String(entry.gid), 116, 7);
  writeSize(header, map.length + dataBytes);
  put('mtime', entry.mtime, 136, 11);
  header.write(target, 157, 100, 'latin1');
  if (target.length > 100) records.push(['linkpath', target]);
  if (isSparse) {
    const sparse = { major: '1', minor: '0', name, realsize: String(entry.sizeBytes) };
    for (const [key, value] of Object.entries(sparse)) records.push([`GNU.sparse.${key}`, value]);
  } else if (name.length > 100) records.push(['path', name]);
  return Buffer.concat([...formatExtended(records), endHeader(header), map]);
}

function formatExtended(records: readonly (readonly [string, string])[]): readonly Buffer[] {
  if (records.length === 0) return [];
  const text = records.map(([key, value]) => formatRecord(key, value)).join('');
  const header = beginHeader('PaxHeader', 'x');
  writeSize(header, text.length);
  return [endHeader(header), toBlocks(text)];
}

/** An empty part at the end gives the file its length. */
function formatMap({ sizeBytes }: Entry, extents: readonly Extent[]): Buffer {
  const lines = extents.map(({ at, lengthBytes }) => `${at}\n${lengthBytes}\n`);
  return toBlocks(`${extents.length + 1}\n${lines.join('')}${sizeBytes}\n0\n`);
}

function toBlocks(text: string): Buffer {
  return Buffer.concat([Buffer.from(text, 'latin1'), tarPadding(text.length)]);
}

function beginHeader(name: string, letter: string): Buffer {
  const header = Buffer.alloc(tarBlockBytes);
  header.write(name, 0, 100, 'latin1');
  header.write(letter, 156);
  header.write('ustar\0' + '00', 257);
  return header;
}

function endHeader(header: Buffer): Buffer {
  writeOctal(header, sumHeader(header), 148, 6);
  return header;
}

/** Not as a record: GNU tar 1.34 would take that for the length of a sparse file with its holes. */
function writeSize(header: Buffer, sizeBytes: number): void {
  if (sizeBytes < 8 ** 11) {
    writeOctal(header, sizeBytes, 124, 11);
    return;
  }
  header.writeUInt8(0x80, 124);
  header.writeBigUInt64BE(BigInt(sizeBytes), 128);
}

function writeOctal(header: Buffer, value: number, at: number, digits: number): void {
  header.write(value.toString(8).padStart(digits, '0'), at);
}
