import { isZero } from './byte-reader.ts';
import type { Entry } from './entry.ts';

const pageBytes = 4_096;
const maxExtents = 2 ** 20;

/** Yields a file's bytes without its runs of zeros, which LXD stores in full. Appends their positions to `extents`. */
export async function* withoutHoles(
  { content, sizeBytes }: Pick<Entry, 'content' | 'sizeBytes'>,
  extents: { readonly at: number; lengthBytes: number }[],
): AsyncGenerator<Buffer> {
  const leastHoleBytes = Math.max(pageBytes, sizeBytes / maxExtents);
  let end = 0;
  function* extend(bytes: Buffer): Generator<Buffer> {
    const last = extents.at(-1);
    if (last === undefined || bytes.length === 0) return;
    last.lengthBytes += bytes.length;
    end += bytes.length;
    yield bytes;
  }
  // Align extents to pages, because tar reads each extent in whole blocks.
  const endOfPage = (): number => Math.min(sizeBytes, Math.ceil(end / pageBytes) * pageBytes);
  for await (const piece of content) {
    for (const { at, bytes } of findRuns(piece.at, piece.bytes)) {
      const start = at - (at % pageBytes);
      if (extents.length === 0 || start - endOfPage() >= leastHoleBytes) {
        yield* extend(Buffer.alloc(endOfPage() - end));
        extents.push({ at: start, lengthBytes: 0 });
        end = start;
      }
      yield* extend(Buffer.alloc(at - end));
      yield* extend(bytes);
    }
  }
  yield* extend(Buffer.alloc(endOfPage() - end));
}

/** Yields the runs of bytes that remain without the pages that are all zero. */
function* findRuns(at: number, bytes: Buffer): Generator<{ at: number; bytes: Buffer }> {
  if (isZero(bytes)) return;
  let from = 0;
  for (let next = 0; next < bytes.length;) {
    const page = bytes.subarray(next, next + pageBytes - ((at + next) % pageBytes));
    if (isZero(page)) {
      if (from < next) yield { at: at + from, bytes: bytes.subarray(from, next) };
      from = next + page.length;
    }
    next += page.length;
  }
  if (from < bytes.length) yield { at: at + from, bytes: bytes.subarray(from) };
}
