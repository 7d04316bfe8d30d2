import type { Clock } from './clock.ts';

/** Returns a function that runs the work, unless the work was last started within the interval. */
export function throttle<Args extends readonly unknown[]>(
  clock: Pick<Clock, 'monotonicMs'>,
  intervalMs: number,
  work: (...args: Args) => Promise<unknown>,
): (...args: Args) => Promise<void> {
  let dueMs = -Infinity;
  return async (...args) => {
    if (clock.monotonicMs() < dueMs) return;
    dueMs = clock.monotonicMs() + intervalMs;
    await work(...args);
  };
}
