import type { Clock } from './clock.ts';

// A leaky bucket: it fills above 20 events per second, and holds 48. A launch or a small evacuation stays below that.
const eventMs = 50;
const bucketMs = 48 * eventMs;
const windowMs = 40;

/**
 * Returns a function to call for each event of a stream. It returns how long to wait for more events before passing them on:
 * 0, unless the stream has been busy for a while. Waking a reader costs more than handling an event, so a busy stream is much
 * cheaper in batches.
 */
export function createLoadBasedDelay(clock: Pick<Clock, 'monotonicMs'>): () => number {
  let emptyMs = 0;
  return () => {
    const nowMs = clock.monotonicMs();
    // The bucket overflows by a quarter, so that a short pause does not end the batching.
    emptyMs = Math.min(Math.max(emptyMs, nowMs) + eventMs, nowMs + bucketMs * 1.25);
    return emptyMs > nowMs + bucketMs ? windowMs : 0;
  };
}
