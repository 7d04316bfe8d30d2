import { apiError } from '../../api/api-error.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';

/** Blocks reads of instances until the host agent has checked their stored status, which may predate a reboot. */
export interface StaleStatusReadBarrier {
  readonly open: () => void;
  /** Resolves once the gate is open. Rejects with `ServiceUnavailable` if that takes too long for one request. */
  readonly pass: (signal: AbortSignal) => Promise<void>;
}

const requestMs = 10_000;
// The gate opens after this long, so that a host agent that never starts does not hide instances from the administrator.
const giveUpMs = 120_000;

export function createStaleStatusReadBarrier(clock: Clock): StaleStatusReadBarrier {
  const opened = Promise.withResolvers<undefined>();
  let isOpen = false;
  let firstRequestMs: number | undefined;
  return {
    open() {
      isOpen = true;
      opened.resolve(undefined);
    },
    async pass(signal) {
      firstRequestMs ??= clock.monotonicMs();
      if (isOpen || clock.monotonicMs() - firstRequestMs >= giveUpMs) return;
      using deadline = createDeadline(clock, requestMs, 'waiting for the host agent', signal);
      await raceWithAbort(opened.promise, deadline.signal).catch(() => {
        const message = 'this member has just started and is checking which instances run; retry shortly';
        throw apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
      });
    },
  };
}
