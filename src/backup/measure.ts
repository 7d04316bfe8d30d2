import { createHash } from 'node:crypto';
import { collectChunks } from '../base/collect-chunks.ts';
import type { Chunks } from './backup-store.ts';

export interface Measured {
  readonly chunks: Chunks;
  /** Returns the digest and size of the stream. Must be called once, after the last chunk. */
  readonly finish: () => { readonly digest: string; readonly sizeBytes: number };
}

/** Passes the chunks on, and computes their digest and size. */
export function measure(source: Chunks, onProgress?: (sizeBytes: number) => void): Measured {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  async function* read(): Chunks {
    for await (const chunk of source) {
      hash.update(chunk);
      collectChunks(chunk);
      sizeBytes += chunk.length;
      onProgress?.(sizeBytes);
      yield chunk;
    }
  }
  return { chunks: read(), finish: () => ({ digest: `sha256:${hash.digest('hex')}`, sizeBytes }) };
}
