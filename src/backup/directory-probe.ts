import { readdir } from 'node:fs/promises';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { orAborted } from '../base/or-aborted.ts';

const answerMs = 60_000;

/**
 * Throws where a directory does not answer. A call to a file server that is gone keeps one of Node's four threads for good,
 * and the member needs those: so no further directory is asked until the last one has answered.
 */
export function createDirectoryProbe(clock: Clock, ask: (directory: string) => Promise<unknown> = readdir) {
  const held: { asked?: { readonly directory: string; readonly answer: Promise<unknown> } | undefined } = {};
  return async (directory: string, signal: AbortSignal): Promise<void> => {
    for (let isOwn = false; !isOwn;) {
      isOwn = held.asked === undefined;
      // What it answers is for the run to find.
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
      await orAborted(asked.answer, deadline.signal);
    }
  };
}
