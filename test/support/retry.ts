import { setTimeout as delay } from 'node:timers/promises';

/** Tries until it succeeds; at the limit it fails with the last failure. */
export async function retry<T>(attempt: () => Promise<T> | T, limitMs: number, everyMs: number): Promise<T> {
  const endMs = performance.now() + limitMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > endMs) throw error;
      await delay(everyMs);
    }
  }
}
