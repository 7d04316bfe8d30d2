import type { Clock } from '../base/clock.ts';

export interface BackoffRange {
  readonly initialMs: number;
  readonly maxMs: number;
}

/** A number from 0 (included) to 1 (excluded), as `Math.random`. */
export type Random = () => number;

/**
 * Doubles with each failure, up to the limit. The upper half is random jitter, so that callers that failed together do not
 * retry together.
 */
export function backoffMs({ initialMs, maxMs }: BackoffRange, failures: number, random: Random): number {
  const ceilingMs = Math.min(maxMs, initialMs * 2 ** Math.min(failures - 1, 30));
  return Math.ceil(ceilingMs / 2 + (random() * ceilingMs) / 2);
}

/** Sleeps. Returns false if the signal aborted the wait, and true otherwise. */
export async function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  try {
    await clock.sleep(ms, signal);
    return true;
  } catch (error) {
    if (!isAborted(signal)) throw error;
    return false;
  }
}

/** Reads `signal.aborted` through a call, because TypeScript wrongly keeps a property's narrowed type across an `await`. */
export function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}
