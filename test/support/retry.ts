import { setTimeout as delay } from 'node:timers/promises';

/** Tries until it succeeds; at the limit it fails with the last failure. */
export async function retry<T>(
  attempt: () => Promise<T> | T,
  limitMs: number,
  everyMs: number | ((waitedMs: number) => number),
): Promise<T> {
  const startMs = performance.now();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const waitedMs = performance.now() - startMs;
      if (waitedMs > limitMs) throw error;
      await delay(typeof everyMs === 'number' ? everyMs : everyMs(waitedMs));
    }
  }
}
