import { setTimeout as delay } from 'node:timers/promises';

/** The only source of time. Production passes `systemClock`; tests move their own. */
export interface Clock {
  /** Wall clock, milliseconds since the epoch. */
  now(): number;
  /** Present in a member's clock: the time that it expected, while nothing confirms a jump of `now`. */
  expectedNow?(): number | undefined;
  /** Monotonic milliseconds, for durations and leases. */
  monotonicMs(): number;
  /** Resolves after `ms`; rejects with the signal's reason when aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Calls back once after `ms`, and returns a function that cancels. The timer does not keep the process alive. */
  after(ms: number, callback: () => void): () => void;
}

/** The time for an irreversible decision, such as an erasure or a certificate: one that has surely been reached. */
export function nowLowerBound(clock: Pick<Clock, 'expectedNow' | 'now'>): number {
  return Math.min(clock.now(), clock.expectedNow?.() ?? Infinity);
}

/** The time from which a promise to keep something counts. */
export function nowUpperBound(clock: Pick<Clock, 'expectedNow' | 'now'>): number {
  return Math.max(clock.now(), clock.expectedNow?.() ?? 0);
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonicMs: () => performance.now(),
  sleep: (ms, signal) => delay(ms, undefined, signal === undefined ? {} : { signal }),
  after(ms, callback) {
    const timer = setTimeout(callback, ms).unref();
    return () => {
      clearTimeout(timer);
    };
  },
};
