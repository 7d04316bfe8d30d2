import type { Clock } from './clock.ts';

const minuteMs = 60_000;
const unhurriedMs = 10_000;

/**
 * Returns about `ms`, rounded so that the timer fires on a multiple of `stepMs` of the monotonic clock: 1 s, or 10 s for a
 * minute and more. Waking an idle process costs more than the work of most timers, so inexact timers should fire together.
 */
export function alignTimer(
  clock: Pick<Clock, 'monotonicMs'>,
  ms: number,
  stepMs = ms < minuteMs ? 1_000 : 10_000,
): number {
  if (ms < stepMs) return ms;
  const nowMs = clock.monotonicMs();
  const steps = Math.max(Math.round((nowMs + ms) / stepMs), Math.floor(nowMs / stepMs) + 1);
  return Math.ceil(steps * stepMs - nowMs);
}

/** Like `alignTimer`, but leaves a short wait unchanged, because its caller may need it to be exact. */
export function alignLongTimer(clock: Pick<Clock, 'monotonicMs'>, ms: number): number {
  return ms < unhurriedMs ? ms : alignTimer(clock, ms);
}
