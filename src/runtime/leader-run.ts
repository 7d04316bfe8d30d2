import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from './backoff.ts';
import { restartOnExit } from './restart-on-exit.ts';

/** A source of leadership state, such as the store. */
export interface TermView {
  /** The term in which this member leads; undefined while it does not. */
  readonly leadingTerm: number | undefined;
  /** Calls back now and after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

export interface LeaderRunOptions {
  readonly leadership: TermView;
  /** Runs until its signal aborts. Its writes must carry the term (`leaderHeaders`). */
  readonly run: (term: number, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Headers that make the writes of a deposed leader fail. */
export function leaderHeaders(term: number): Readonly<Record<string, string>> {
  return { 'Muster-Leader-Term': String(term) };
}

/**
 * Runs once per term while this member leads, one run at a time: the next term starts only after the last one
 * has ended. Resolves after the last run, once the signal has aborted.
 */
export async function runWhileLeading(options: LeaderRunOptions, signal: AbortSignal): Promise<void> {
  const { leadership, logger } = options;
  const terms = followTerms(leadership, signal);
  try {
    while (!signal.aborted) {
      const term = leadership.leadingTerm;
      if (term === undefined) {
        await terms.changed();
        continue;
      }
      logger.info({ term }, 'this member is the leader: starting the controllers');
      // A run that hangs may go on, because its writes carry a term that is over.
      const ofTerm = AbortSignal.any([signal, terms.endOf(term)]);
      await restartOnExit('controllers', (until) => options.run(term, until), options, ofTerm);
      logger.info({ term }, 'controllers have stopped');
    }
  } finally {
    terms.close();
  }
}

interface TermChanges {
  /** Resolves at the next change, and at the stop. */
  changed(): Promise<void>;
  /** Aborts as soon as another term, or none, leads here. */
  endOf(term: number): AbortSignal;
  close(): void;
}

function followTerms(leadership: TermView, signal: AbortSignal): TermChanges {
  const listeners = new Set<() => void>();
  const report = (): void => {
    for (const listener of [...listeners]) listener();
  };
  const unsubscribe = leadership.subscribe(report);
  signal.addEventListener('abort', report, { once: true });

  return {
    changed() {
      const { promise, resolve } = Promise.withResolvers<undefined>();
      const listener = (): void => {
        listeners.delete(listener);
        resolve(undefined);
      };
      listeners.add(listener);
      if (signal.aborted || leadership.leadingTerm !== undefined) listener();
      return promise;
    },
    endOf(term) {
      const ended = new AbortController();
      const listener = (): void => {
        if (!signal.aborted && leadership.leadingTerm === term) return;
        listeners.delete(listener);
        ended.abort(new Error(`term ${term} is over`));
      };
      listeners.add(listener);
      listener();
      return ended.signal;
    },
    close() {
      unsubscribe();
      signal.removeEventListener('abort', report);
      listeners.clear();
    },
  };
}
