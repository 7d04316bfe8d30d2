import { MalformedArchive } from './header.ts';

/** Reads a stream in portions. */
export interface ByteReader {
  /** Returns the next bytes without consuming them. Returns fewer only at the end. */
  peek(count: number): Promise<Buffer>;
  /** Returns between one and this many bytes, or undefined at the end. */
  some(max: number): Promise<Buffer | undefined>;
  /** Throws if fewer bytes remain. */
  exactly(count: number): Promise<Buffer>;
}

export function truncatedArchiveError(): Error {
  return new MalformedArchive('it is truncated');
}

export function createByteReader(chunks: AsyncIterator<Buffer>): ByteReader {
  let held: Buffer = Buffer.alloc(0);
  const peek = async (count: number): Promise<Buffer> => {
    // The chunks are joined only once, because a long header may arrive in many chunks.
    const parts = held.length === 0 ? [] : [held];
    for (let heldBytes = held.length; heldBytes < count;) {
      const next = await chunks.next();
      if (next.done === true) break;
      parts.push(next.value);
      heldBytes += next.value.length;
    }
    held = parts.length > 1 ? Buffer.concat(parts) : (parts[0] ?? held);
    return held.subarray(0, count);
  };
  const take = (count: number): Buffer => {
    const taken = held.subarray(0, count);
    held = held.subarray(count);
    return taken;
  };
  return {
    peek,
    some: async (max) => ((await peek(1)).length === 0 ? undefined : take(max)),
    async exactly(count) {
      if ((await peek(count)).length < count) throw truncatedArchiveError();
      return take(count);
    },
  };
}

/** Yields the next bytes as they arrive; fewer only at the end. */
export async function* readSome(reader: ByteReader, maxBytes = Infinity): AsyncGenerator<Buffer> {
  for (let left = maxBytes; left > 0;) {
    const bytes = await reader.some(left);
    if (bytes === undefined) return;
    left -= bytes.length;
    yield bytes;
  }
}

const zeros = Buffer.alloc(1024 * 1024);

export function isZero(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at += zeros.length) {
    const part = bytes.subarray(at, at + zeros.length);
    if (!part.equals(zeros.subarray(0, part.length))) return false;
  }
  return true;
}
