import { setImmediate as letOthersWork } from 'node:timers/promises';
import type { Clock } from './clock.ts';

const sliceMs = 50;

/** Returns a function to await between the stages of long work. It periodically yields to other requests and to heartbeats. */
export function createEventLoopYielder(clock: Pick<Clock, 'monotonicMs'>): () => Promise<void> {
  let sinceMs = clock.monotonicMs();
  return async () => {
    if (clock.monotonicMs() - sinceMs < sliceMs) return;
    // Yield twice, because the first yield may resume in the same turn of the event loop, before any timer or socket
    // has been served.
    await letOthersWork();
    await letOthersWork();
    sinceMs = clock.monotonicMs();
  };
}
