// Names and values are latin1 strings here: one character for each byte, whatever their real encoding.

export const blockBytes = 512;

/** A record of a pax header. A key may occur more than once. */
export type PaxRecord = readonly [key: string, value: string];

/** Holds the output of `muster-disk list-flags` in base64. Other programs ignore it. */
export const flagsKey = 'MUSTER.flags';
export const mostFlagBytes = 4 * 1024 * 1024;

/** An additional entry for the top directory, which precedes the real one. */
export function encodeFlags(list: Buffer): Buffer {
  return Buffer.concat([encodePax([[flagsKey, list.toString('base64')]]), encodeEntry('./', '5')]);
}

export function encodePax(records: readonly PaxRecord[]): Buffer {
  const lines = records.map(([key, value]) => {
    const line = ` ${key}=${value}\n`;
    // The length counts its own digits.
    return `${line.length + `${line.length + `${line.length}`.length}`.length}${line}`;
  });
  return encodeEntry('PaxHeader', 'x', Buffer.from(lines.join(''), 'latin1'));
}

/** Returns undefined if the header is malformed. */
export function parsePax(text: string): PaxRecord[] | undefined {
  const records: PaxRecord[] = [];
  for (let at = 0; at < text.length;) {
    const length = Number(/^\d+(?= )/.exec(text.slice(at, at + 12))?.[0] ?? 0);
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(text.slice(at, at + length)) ?? [];
    if (key === undefined || value === undefined) return undefined;
    records.push([key, value]);
    at += length;
  }
  return records;
}

/** An entry of root with mode 700, whose name has at most 100 bytes. */
export function encodeEntry(name: string, type: string, content: Buffer = Buffer.alloc(0)): Buffer {
  const entry = Buffer.alloc(blockBytes + pad(content.length));
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, '0')}\0`;
  entry.write(name, 0, 100, 'latin1');
  entry.write(octal(0o700, 7) + octal(0, 7) + octal(0, 7) + octal(content.length, 11) + octal(1, 11), 100);
  entry.write(`        ${type}`, 148);
  entry.write('ustar\x0000', 257);
  const checksum = entry.subarray(0, blockBytes).reduce((sum, byte) => sum + byte, 0);
  entry.write(octal(checksum, 6), 148);
  content.copy(entry, blockBytes);
  return entry;
}

/** In octal, or in GNU's base 256. */
export function readSize(header: Buffer): number {
  if (header[124] === 0x80) return header.subarray(125, 136).reduce((size, byte) => size * 256 + byte, 0);
  return parseInt(header.toString('latin1', 124, 136), 8) || 0;
}

export function pad(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}
