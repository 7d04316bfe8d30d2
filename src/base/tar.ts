export interface TarEntry {
  readonly name: string;
  readonly sizeBytes: number;
}

export const tarBlockBytes = 512;
const blockBytes = tarBlockBytes;
const binaryMark = 0x80;
const maxSizeBytes = 8 ** 11; // eleven octal digits

/** The head of a plain file in a tar archive, as POSIX (ustar) has it; its content follows, filled up to whole blocks. */
export function formatTarHeader({ name, sizeBytes }: TarEntry, nowMs: number): Uint8Array<ArrayBuffer> {
  const header = new Uint8Array(blockBytes);
  const write = (text: string, at: number): void =>
    header.set(new TextEncoder().encode(text).subarray(0, 100), at);
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, '0')}\0`;
  write(name, 0);
  write(octal(0o600, 7), 100);
  write(octal(0, 7), 108);
  write(octal(0, 7), 116);
  if (sizeBytes < maxSizeBytes) write(octal(sizeBytes, 11), 124);
  else {
    // As GNU tar has it, which others read as well.
    header[124] = binaryMark;
    new DataView(header.buffer).setBigUint64(128, BigInt(sizeBytes));
  }
  write(octal(Math.floor(nowMs / 1_000), 11), 136);
  write('0', 156);
  write('ustar\0' + '00', 257);
  write(`${octal(sumOf(header), 6)} `, 148);
  return header;
}

/** The zero bytes behind a content of this size. */
export function tarPadding(sizeBytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array((blockBytes - (sizeBytes % blockBytes)) % blockBytes);
}

/** Two empty blocks: without them the archive was cut off. */
export const tarEnd = new Uint8Array(2 * blockBytes);

export function paddedBytes(sizeBytes: number): number {
  return Math.ceil(sizeBytes / blockBytes) * blockBytes;
}

/** Undefined at the end of an archive; throws a sentence where this is none. */
export function readTarHeader(header: Uint8Array): TarEntry | undefined {
  if (header.every((byte) => byte === 0)) return undefined;
  const read = (from: number, to: number): string => new TextDecoder().decode(header.subarray(from, to));
  if (Number.parseInt(read(148, 154), 8) !== sumOf(header))
    throw new Error('it is not a tar archive, or it is damaged');
  const sizeBytes =
    header[124] === binaryMark
      ? Number(new DataView(header.buffer, header.byteOffset).getBigUint64(128))
      : Number.parseInt(read(124, 135), 8);
  if (!(sizeBytes >= 0)) throw new Error('it is damaged: an entry has no size');
  return { name: read(0, 100).replace(/\0.*$/s, ''), sizeBytes };
}

/** The files of an archive; throws a sentence when it is none, or not whole. */
export function parseTar<Bytes extends Uint8Array>(archive: Bytes): ReadonlyMap<string, Bytes> {
  const files = new Map<string, Bytes>();
  let offset = 0;
  for (;;) {
    const header = archive.subarray(offset, offset + blockBytes);
    if (header.length < blockBytes) throw new Error(`it is truncated after ${archive.length} bytes`);
    const entry = readTarHeader(header);
    if (entry === undefined) return files;
    const { name, sizeBytes } = entry;
    offset += blockBytes;
    if (offset + sizeBytes > archive.length) {
      throw new Error(`it is truncated after ${archive.length} bytes, in the middle of ${name}`);
    }
    files.set(name, archive.subarray(offset, offset + sizeBytes) as Bytes); // a part is of the same class
    offset += paddedBytes(sizeBytes);
  }
}

/** The field of the sum itself counts as spaces. */
function sumOf(header: Uint8Array): number {
  return header.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
}
