import { once } from 'node:events';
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
  while (!signal.aborted) {
    const term = leadership.leadingTerm;
    const changed = new AbortController();
    const unsubscribe = leadership.subscribe(() => {
      if (leadership.leadingTerm !== term) changed.abort(new Error(`term ${term} is over`));
    });
    // A run that hangs can be abandoned, because its writes carry a term that is over.
    const ofTerm = AbortSignal.any([signal, changed.signal]);
    if (term !== undefined) {
      logger.info({ term }, 'this member is the leader: starting the controllers');
      await restartOnExit('controllers', (until) => options.run(term, until), options, ofTerm);
      logger.info({ term }, 'controllers have stopped');
    } else if (!ofTerm.aborted) await once(ofTerm, 'abort');
    unsubscribe();
  }
}
