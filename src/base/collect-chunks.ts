import { mebibyte } from './sizes.ts';

const collectEveryBytes = 4 * mebibyte;
// oxlint-disable-next-line muster/no-module-state -- all streams share one heap
let streamedBytes = 0;

/**
 * Call it for each chunk of a large stream. Chunks take little of V8's heap, so V8 does not collect the young generation for
 * them, and marks the whole heap again and again instead: half of musterd's CPU time in a backup. Needs `--expose-gc`.
 */
export function collectChunks({ length }: Uint8Array): void {
  streamedBytes += length;
  if (streamedBytes < collectEveryBytes) return;
  streamedBytes = 0;
  globalThis.gc?.({ type: 'minor' });
}
