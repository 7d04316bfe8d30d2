import type { Clock } from '../base/clock.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import { repeat } from '../base/repeat.ts';

const stillMinutes = 15;
const minuteMs = 60_000;

/**
 * Runs work of unknown length, and aborts it once it stops calling `moved`. Does not wait for work that ignores its signal,
 * such as a call to a dead file server.
 */
export async function withIdleTimeout<T>(
  clock: Clock,
  work: (moved: () => void, signal: AbortSignal) => Promise<T>,
  parent: AbortSignal,
): Promise<T> {
  const ending = new AbortController();
  const signal = AbortSignal.any([parent, ending.signal]);
  let minutes = 0;
  const count = (): void => {
    minutes += 1;
    if (minutes > stillMinutes) ending.abort(new Error(`no data transferred for ${stillMinutes} minutes`));
  };
  const cancel = repeat(clock, () => minuteMs, count);
  try {
    return await raceWithAbort(
      work(() => (minutes = 0), signal),
      signal,
    );
  } catch (error) {
    // Abort the transfer, or the member would keep sending data that is no longer read.
    ending.abort(error);
    throw error;
  } finally {
    cancel();
  }
}
