import { constants, inflateRawSync } from 'node:zlib';
import { headerDictionary } from './header-dictionary.ts';
import { SpdyError } from './spdy-error.ts';

const max = { bytes: 16 * 1024, headers: 64 };
const windowBytes = 32 * 1024; // how far back a compressed block can point
const zlibHead = { bytes: 6, presetFlag: 0x20 };

export type SpdyHeaders = ReadonlyMap<string, string>;

/**
 * Reads the header blocks of one connection. They are parts of one compressed stream, each ending on a byte boundary, so
 * only the compression window must be kept between them.
 */
export class HeaderReader {
  #window: Buffer | undefined;

  read(block: Buffer): SpdyHeaders {
    const isFirst = this.#window === undefined;
    if (isFirst && ((block[1] ?? 0) & zlibHead.presetFlag) === 0) {
      throw new SpdyError('headers are not compressed with the SPDY dictionary');
    }
    const window = this.#window ?? headerDictionary;
    const plain = inflate(isFirst ? block.subarray(zlibHead.bytes) : block, window);
    this.#window = Buffer.concat([window, plain]).subarray(-windowBytes);
    return parseHeaders(plain);
  }
}

function inflate(block: Buffer, window: Buffer): Buffer {
  try {
    return inflateRawSync(block, {
      dictionary: window,
      maxOutputLength: max.bytes,
      finishFlush: constants.Z_SYNC_FLUSH,
    });
  } catch (error) {
    throw new SpdyError('headers are badly compressed, or too long', { cause: error });
  }
}

/** The number of headers, then the length and the text of each name and each value. */
export function parseHeaders(plain: Buffer): SpdyHeaders {
  let at = 0;
  const readLength = (limit: number): number => {
    if (at + 4 > plain.length) throw new SpdyError('headers are truncated');
    const length = plain.readUInt32BE(at);
    at += 4;
    if (length > limit)
      throw new SpdyError(`headers have a count or length of ${length}; the limit is ${limit}`);
    return length;
  };
  const readText = (): string => {
    const length = readLength(plain.length - at - 4);
    at += length;
    return plain.toString('latin1', at - length, at);
  };
  const headers = new Map<string, string>();
  for (let left = readLength(max.headers); left > 0; left -= 1)
    headers.set(readText().toLowerCase(), readText());
  return headers;
}
