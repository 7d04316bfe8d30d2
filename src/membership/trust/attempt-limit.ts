import type { Clock } from '../../base/clock.ts';

/** Rate-limits attempts to guess a secret, per address and in total. */
export interface AttemptLimit {
  /** Returns the milliseconds until this address may try again, or 0. */
  waitMs(address: string): number;
  failed(address: string): void;
  succeeded(address: string): void;
}

interface Failures {
  readonly count: number;
  readonly lastMs: number;
}

export interface AttemptPolicy {
  /** After this many failures, an address waits twice as long after each further one. */
  readonly freeFailures: number;
  readonly longestWaitMs: number;
  /** From all addresses together. */
  readonly failuresPerMinute: number;
}

const passwordPolicy: AttemptPolicy = { freeFailures: 3, longestWaitMs: 15 * 60_000, failuresPerMinute: 20 };
const firstWaitMs = 1_000;
const forgetMs = 60 * 60_000;
const maxAddresses = 1_000;

export function createAttemptLimit(
  clock: Pick<Clock, 'monotonicMs'>,
  { freeFailures, longestWaitMs, failuresPerMinute }: AttemptPolicy = passwordPolicy,
): AttemptLimit {
  const overall = { failures: failuresPerMinute, withinMs: 60_000 };
  const byAddress = new Map<string, Failures>();
  const recent: number[] = [];

  function waitForAddress(address: string, nowMs: number): number {
    const failures = byAddress.get(address);
    if (failures === undefined || failures.count < freeFailures) return 0;
    if (nowMs - failures.lastMs > forgetMs) return 0;
    const waitMs = Math.min(firstWaitMs * 2 ** (failures.count - freeFailures), longestWaitMs);
    return Math.max(0, failures.lastMs + waitMs - nowMs);
  }

  function waitForAll(nowMs: number): number {
    while (recent[0] !== undefined && nowMs - recent[0] >= overall.withinMs) recent.shift();
    const [oldest] = recent;
    return oldest === undefined || recent.length < overall.failures ? 0 : oldest + overall.withinMs - nowMs;
  }

  return {
    waitMs(address) {
      const nowMs = clock.monotonicMs();
      return Math.max(waitForAddress(address, nowMs), waitForAll(nowMs));
    },
    failed(address) {
      const nowMs = clock.monotonicMs();
      const before = byAddress.get(address);
      const isOld = before === undefined || nowMs - before.lastMs > forgetMs;
      byAddress.delete(address);
      byAddress.set(address, { count: isOld ? 1 : before.count + 1, lastMs: nowMs });
      // Evict the address whose last failure is the oldest.
      const [quietest] = byAddress.keys();
      if (byAddress.size > maxAddresses && quietest !== undefined) byAddress.delete(quietest);
      recent.push(nowMs);
    },
    succeeded(address) {
      byAddress.delete(address);
    },
  };
}
