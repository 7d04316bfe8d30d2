// Names and values are latin1 strings here: one character for each byte, whatever their real encoding.

export const tarBlockBytes = 512;

/** Two empty blocks. An archive without them is truncated. */
export const tarEnd = Buffer.alloc(2 * tarBlockBytes);

export function paddedBytes(sizeBytes: number): number {
  return Math.ceil(sizeBytes / tarBlockBytes) * tarBlockBytes;
}

/** The zeros that follow a content of this size. */
export function tarPadding(sizeBytes: number): Buffer {
  return Buffer.alloc(paddedBytes(sizeBytes) - sizeBytes);
}

export interface HeaderFields {
  /** The name and `target` are truncated to 100 bytes. */
  readonly name: string;
  readonly sizeBytes: number;
  /** The format's letter; the default is a regular file. */
  readonly type?: string;
  readonly target?: string;
  readonly mode?: number;
  readonly uid?: number;
  readonly gid?: number;
}

/** A POSIX (ustar) header. The default owner is root, and the default mode 600. */
export function formatTarHeader(
  { name, sizeBytes, type = '0', target = '', mode = 0o600, uid = 0, gid = 0 }: HeaderFields,
  modifiedMs: number,
): Buffer {
  const header = Buffer.alloc(tarBlockBytes);
  const writeOctal = (value: number, at: number, digits: number): void =>
    void header.write(value.toString(8).padStart(digits, '0'), at);
  header.write(name, 0, 100, 'latin1');
  writeOctal(mode, 100, 7);
  writeOctal(uid, 108, 7);
  writeOctal(gid, 116, 7);
  if (sizeBytes < 8 ** 11) writeOctal(sizeBytes, 124, 11);
  else {
    // A large size is written in GNU's base 256. GNU tar 1.34 would mistake a pax size record for the length of a
    // sparse file with its holes.
    header.writeUInt8(0x80, 124);
    header.writeBigUInt64BE(BigInt(sizeBytes), 128);
  }
  writeOctal(Math.floor(modifiedMs / 1_000), 136, 11);
  header.write(type, 156);
  header.write(target, 157, 100, 'latin1');
  header.write('ustar\0' + '00', 257);
  writeOctal(sumHeader(header), 148, 6);
  header.write(' ', 155);
  return header;
}

/** A header with its padded content. */
export function formatTarEntry(
  fields: Omit<HeaderFields, 'sizeBytes'>,
  content: Buffer,
  modifiedMs = 0,
): Buffer {
  const header = formatTarHeader({ ...fields, sizeBytes: content.length }, modifiedMs);
  return Buffer.concat([header, content, tarPadding(content.length)]);
}

/** Returns undefined for the end marker, and throws if the block is not a header. */
export function readTarHeader(header: Buffer): Pick<HeaderFields, 'name' | 'sizeBytes'> | undefined {
  if (header.every((byte) => byte === 0)) return undefined;
  if (!isTarHeader(header)) throw new Error('it is not a tar archive, or it is damaged');
  const sizeBytes = readSize(header);
  if (sizeBytes < 0) throw malformedArchiveError('an entry has no size');
  return { name: readString(header, 0, 100), sizeBytes };
}

export function isTarHeader(header: Buffer): boolean {
  return (
    header.length === tarBlockBytes && Number.parseInt(readString(header, 148, 8), 8) === sumHeader(header)
  );
}

export function readType(header: Buffer): string {
  return header.toString('latin1', 156, 157);
}

export function readSize(header: Buffer): number {
  return readNumber(header, 124, 12);
}

export function readString(header: Buffer, at: number, length: number): string {
  const [text = ''] = header.toString('latin1', at, at + length).split('\0', 1);
  return text;
}

/** Reads a numeric header field, which is in octal or in GNU's base 256. */
export function readNumber(header: Buffer, at: number, length: number): number {
  if (header.readUInt8(at) >= 0x80) {
    const last = header.readBigInt64BE(at + length - 8);
    return Number(header.readUInt8(at) === 0xff ? last : BigInt.asUintN(52, last));
  }
  const digits = readString(header, at, length).trim();
  if (!/^[0-7]*$/.test(digits)) throw malformedArchiveError('a header has an invalid number');
  return Number.parseInt(digits || '0', 8);
}

/** The archive's content is invalid, as opposed to a failure of the stream that delivers it. */
export class MalformedArchive extends Error {}

export function malformedArchiveError(why: string): Error {
  return new MalformedArchive(`it is damaged: ${why}`);
}

/** The checksum field itself counts as spaces. */
function sumHeader(header: Buffer): number {
  let sum = 0;
  for (let at = 0; at < header.length; at++) sum += at >= 148 && at < 156 ? 0x20 : (header[at] ?? 0);
  return sum;
}
