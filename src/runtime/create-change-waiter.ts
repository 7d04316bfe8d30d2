import type { Clock } from '../base/clock.ts';
import { alignLongTimer } from '../base/align-timer.ts';
import { pause } from './backoff.ts';

export interface ChangeSource {
  /** Calls back after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

/** Lets a loop sleep until something changes. */
export interface ChangeWaiter extends Disposable {
  /** Resolves after about this time, on a change since the last call, or on abort. */
  wait(ms: number, signal: AbortSignal): Promise<void>;
}

export function createChangeWaiter(sources: readonly ChangeSource[], clock: Clock): ChangeWaiter {
  const state = { hasChanged: false, waiting: new AbortController() };
  const note = (): void => {
    state.hasChanged = true;
    state.waiting.abort();
  };
  const unsubscribes = sources.map((source) => source.subscribe(note));
  return {
    async wait(ms, signal) {
      state.waiting = new AbortController();
      if (!state.hasChanged) {
        await pause(clock, alignLongTimer(clock, ms), AbortSignal.any([signal, state.waiting.signal]));
      }
      state.hasChanged = false;
    },
    [Symbol.dispose]() {
      for (const unsubscribe of unsubscribes) unsubscribe();
    },
  };
}
