import type { Chunks } from './backup-store.ts';

const mebibyte = 1024 * 1024;

export interface PartLimits {
  /** The multipart upload's part size for an object of at most `largeBytes`. */
  readonly smallBytes: number;
  /** The part size for larger objects. It also bounds how much is buffered in memory. */
  readonly largeBytes: number;
  readonly maxParts: number;
}

/** S3 allows 10,000 parts, which makes 1.6 TiB. */
const s3Limits: PartLimits = { smallBytes: 16 * mebibyte, largeBytes: 168 * mebibyte, maxParts: 10_000 };

export interface UploadPart {
  /** The part's content. The buffer is valid only until the next part is requested. */
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/**
 * Yields parts that all have the same size but the last, as Cloudflare R2 requires. The length of the stream is unknown, so
 * one large part is read ahead before the size is chosen.
 */
export async function* splitIntoParts(chunks: Chunks, limits = s3Limits): AsyncGenerator<UploadPart> {
  const { smallBytes, largeBytes, maxParts } = limits;
  let buffer = Buffer.allocUnsafe(smallBytes);
  let filled = 0;
  let count = 0;
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      if (filled === largeBytes && count + 1 === maxParts)
        throw new Error(`too large for S3: the limit is ${maxParts} parts of ${largeBytes / mebibyte} MiB`);
      if (filled === largeBytes) {
        yield { bytes: buffer, isLast: false };
        [filled, count] = [0, count + 1];
      } else if (filled === buffer.length) {
        // Avoids Buffer.concat, which fills the unused part with zeros and so makes the whole buffer resident.
        const larger = Buffer.allocUnsafe(largeBytes);
        larger.set(buffer);
        buffer = larger;
      }
      const piece = chunk.subarray(offset, offset + buffer.length - filled);
      buffer.set(piece, filled);
      filled += piece.length;
      offset += piece.length;
    }
  }
  const partBytes = count === 0 ? smallBytes : largeBytes;
  let start = 0;
  for (; filled - start > partBytes; start += partBytes)
    yield { bytes: buffer.subarray(start, start + partBytes), isLast: false };
  yield { bytes: buffer.subarray(start, filled), isLast: true };
}
