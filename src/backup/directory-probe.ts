import { readdir } from 'node:fs/promises';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';

const answerMs = 60_000;

/**
 * Returns a probe that throws if a directory does not respond. A call to a dead file server blocks one of Node's four I/O
 * threads for good, and the member needs those, so no other directory is probed until the last probe has returned.
 */
export function createDirectoryProbe(clock: Clock, ask: (directory: string) => Promise<unknown> = readdir) {
  const held: { asked?: { readonly directory: string; readonly answer: Promise<unknown> } | undefined } = {};
  return async (directory: string, signal: AbortSignal): Promise<void> => {
    for (let isOwn = false; !isOwn;) {
      isOwn = held.asked === undefined;
      // Only the response time matters here. The backup run reports any error.
      const asked = (held.asked ??= {
        directory,
        answer: ask(directory)
          .catch(() => undefined)
          .finally(() => (held.asked = undefined)),
      });
      using deadline = createDeadline(
        clock,
        answerMs,
        `waiting for the directory ${asked.directory}`,
        signal,
      );
      await raceWithAbort(asked.answer, deadline.signal);
    }
  };
}
