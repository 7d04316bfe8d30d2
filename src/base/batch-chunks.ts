import { triggerGcForChunk } from './trigger-gc-for-chunk.ts';

/** Stays below the size from which malloc maps each buffer separately. */
const batchBytes = 128 * 1024;

/** Joins small chunks, because each write to a file or a TLS connection has a fixed cost. */
export async function* batchChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const held: Uint8Array[] = [];
  let heldBytes = 0;
  for await (const chunk of chunks) {
    triggerGcForChunk(chunk, 3);
    held.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < batchBytes) continue;
    heldBytes = 0;
    yield Buffer.concat(held.splice(0));
  }
  if (heldBytes > 0) yield Buffer.concat(held);
}
