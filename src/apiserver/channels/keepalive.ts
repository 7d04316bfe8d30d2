import type { Clock } from '../../base/clock.ts';
import { repeat } from '../../base/repeat.ts';

const askMs = 15_000;

/**
 * While a connection is not being read, only a write reveals that the peer is gone. Calls `ask` periodically, until the
 * returned function is called.
 */
export function startKeepalive(clock: Clock, ask: () => void): () => void {
  return repeat(clock, () => askMs, ask);
}
