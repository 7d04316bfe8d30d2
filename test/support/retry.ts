import { setTimeout as delay } from 'node:timers/promises';

const longestPauseMs = 2_000;

/** Tries until it succeeds; at the limit it fails with the last failure. */
export async function retry<T>(attempt: () => Promise<T> | T, limitMs: number, everyMs: number): Promise<T> {
  const startMs = performance.now();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const waitedMs = performance.now() - startMs;
      if (waitedMs > limitMs) throw error;
      // An attempt often starts a program. In a long wait, as for a VM to boot, that must not take the CPU from the VM.
      await delay(Math.max(everyMs, Math.min(waitedMs / 20, longestPauseMs)));
    }
  }
}
