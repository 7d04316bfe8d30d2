export function damaged(why: string): Error {
  return new Error(`it is damaged: ${why}`);
}

export function readString(header: Buffer, at: number, length: number): string {
  const [text = ''] = header.toString('latin1', at, at + length).split('\0', 1);
  return text;
}

/** In octal digits, or as GNU tar writes what is too large for those. */
export function readNumber(header: Buffer, at: number, length: number): number {
  if (header.readUInt8(at) >= 0x80) {
    const last = header.readBigInt64BE(at + length - 8);
    return Number(header.readUInt8(at) === 0xff ? last : BigInt.asUintN(52, last));
  }
  const digits = readString(header, at, length).trim();
  if (!/^[0-7]*$/.test(digits)) throw damaged('a header has an invalid number');
  return Number.parseInt(digits || '0', 8);
}

export function readCount(digits: string): number {
  if (!/^\d{1,15}$/.test(digits)) throw damaged('a header has an invalid number');
  return Number(digits);
}

/** The field of the sum itself counts as spaces. */
export function sumHeader(header: Buffer): number {
  let sum = 0;
  for (let at = 0; at < header.length; at++) sum += at >= 148 && at < 156 ? 0x20 : (header[at] ?? 0);
  return sum;
}

export function isTarHeader(header: Buffer): boolean {
  return header.length === 512 && Number.parseInt(readString(header, 148, 8), 8) === sumHeader(header);
}

/** Each is "LENGTH KEY=VALUE\n", where the length counts all of it. */
export function parseRecords(text: string): readonly (readonly [string, string])[] {
  const records: (readonly [string, string])[] = [];
  for (let at = 0; at < text.length;) {
    const digits = /^\d{1,8}(?= )/.exec(text.slice(at, at + 9))?.[0] ?? '';
    const end = at + Number(digits);
    const record = text.slice(at + digits.length + 1, end - 1);
    const equals = record.indexOf('=');
    if (digits === '' || text[end - 1] !== '\n' || equals < 1)
      throw damaged('an extended header is truncated');
    records.push([record.slice(0, equals), record.slice(equals + 1)]);
    at = end;
  }
  return records;
}

export function formatRecord(key: string, value: string): string {
  const rest = ` ${key}=${value}\n`;
  const guess = rest.length + String(rest.length).length;
  return `${rest.length + String(guess).length}${rest}`;
}
