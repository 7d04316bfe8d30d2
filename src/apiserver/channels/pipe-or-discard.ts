import type { Readable, Writable } from 'node:stream';

/** Discards the input once the destination is closed, because it would otherwise block the connection's other streams. */
export function pipeOrDiscard(from: Readable, to: Writable): void {
  from.pipe(to);
  to.once('close', () => from.resume());
  if (to.closed) from.resume();
}
