import { crc32 } from 'node:zlib';

import { triggerGcForChunk } from '../../base/trigger-gc-for-chunk.ts';
import { createByteReader } from '../../base/tar/byte-reader.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import type { Chunks } from '../backup-store.ts';

/** Yields a disk's content, given the tarball that restic makes of the directory of its pieces. Returns its checksum and size. */
export async function* reassembleDiskFromPieces(
  head: Buffer,
  dump: Chunks,
): AsyncGenerator<Uint8Array, Record<'crc32' | 'sizeBytes', number>> {
  let checksum = 0;
  let sizeBytes = head.length;
  await using buffers = asBuffers(dump);
  if (head.length > 0) yield head;
  for await (const { content } of readEntries(createByteReader(buffers))) {
    for await (const { bytes } of content) {
      checksum = crc32(bytes, checksum);
      sizeBytes += bytes.length;
      yield bytes;
    }
  }
  return { crc32: addHeaderToChecksum(checksum, head), sizeBytes };
}

/** zlib starts again from zero if it gets no bytes. */
export function addHeaderToChecksum(checksum: number, head: Buffer): number {
  return head.length === 0 ? checksum : crc32(head, checksum);
}

async function* asBuffers(chunks: Chunks): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    triggerGcForChunk(chunk);
    yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
  }
}
