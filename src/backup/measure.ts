import { createHash } from 'node:crypto';
import { triggerGcForChunk } from '../base/trigger-gc-for-chunk.ts';
import type { Chunks } from './backup-store.ts';

export interface DigestAndSize {
  readonly chunks: Chunks;
  /** Returns the digest and size of the stream. Must be called once, after the last chunk. */
  readonly finish: () => { readonly digest: string; readonly sizeBytes: number };
}

/** Passes the chunks on, and computes their digest and size. */
export function measureDigestAndSize(
  source: Chunks,
  onProgress?: (sizeBytes: number) => void,
): DigestAndSize {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  async function* read(): Chunks {
    for await (const chunk of source) {
      hash.update(chunk);
      triggerGcForChunk(chunk);
      sizeBytes += chunk.length;
      onProgress?.(sizeBytes);
      yield chunk;
    }
  }
  return { chunks: read(), finish: () => ({ digest: `sha256:${hash.digest('hex')}`, sizeBytes }) };
}
