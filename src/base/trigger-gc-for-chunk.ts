import { mebibyte } from './sizes.ts';

const collectEveryBytes = 5 * mebibyte;
// oxlint-disable-next-line muster/no-module-state -- all streams share one heap
let streamedBytes = 0;

/**
 * Triggers garbage collection while a large stream is read; call it for each chunk. Chunks take little of V8's heap, so V8 does
 * not collect the young generation for them, and repeatedly marks the whole heap instead. That took half of musterd's CPU time
 * in a backup. Needs `--expose-gc`. `copies` is how often Node has allocated these bytes: the TLS socket, the HTTP parser and a
 * stream that joins its chunks each do.
 */
export function triggerGcForChunk({ length }: Uint8Array, copies = 1): void {
  streamedBytes += copies * length;
  if (streamedBytes < collectEveryBytes) return;
  streamedBytes = 0;
  globalThis.gc?.({ type: 'minor' });
}
