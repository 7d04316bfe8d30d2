import type { Clock } from '../../base/clock.ts';
import { repeat } from '../../base/repeat.ts';

const askMs = 15_000;

/**
 * As long as nothing is read from a connection, only writing to it shows that the other side has gone. Calls `ask` now and
 * then until the answer is called.
 */
export function askMeanwhile(clock: Clock, ask: () => void): () => void {
  return repeat(clock, () => askMs, ask);
}
