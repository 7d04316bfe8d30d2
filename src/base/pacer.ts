import { nextTick } from 'node:process';
import { setImmediate as letOthersWork } from 'node:timers/promises';
import type { Clock } from './clock.ts';

type MonotonicClock = Pick<Clock, 'monotonicMs'>;

const sliceMs = 50;

/** One queue for the process. Tasks that resumed independently would each take a slice of the same turn of the event loop. */
const waiting: (() => void)[] = [];

/** Returns a function to await between the stages of long work. It periodically yields to other requests and to heartbeats. */
export function createEventLoopYielder(clock: MonotonicClock): () => Promise<void> {
  let sinceMs = clock.monotonicMs();
  return async () => {
    if (clock.monotonicMs() - sinceMs < sliceMs) return;
    await new Promise<void>((resolve) => {
      waiting.push(resolve);
      if (waiting.length === 1) void resumeWaiting(clock);
    });
    sinceMs = clock.monotonicMs();
  };
}

async function resumeWaiting(clock: MonotonicClock): Promise<void> {
  while (waiting.length > 0) {
    // Yield twice, because the first yield may resume in the same turn of the event loop, before any timer or socket
    // has been served.
    await letOthersWork();
    await letOthersWork();
    const startMs = clock.monotonicMs();
    do {
      waiting[0]?.();
      // The task runs its next stage before this tick. It stays in the queue until then, so that no second loop starts.
      await new Promise<void>((resolve) => nextTick(resolve));
      waiting.shift();
    } while (waiting.length > 0 && clock.monotonicMs() - startMs < sliceMs);
  }
}
