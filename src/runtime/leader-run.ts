import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { backoffMs, isAborted, pause, type Random } from './backoff.ts';
import { stopInTime } from './stop-in-time.ts';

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

const backoff = { initialMs: 500, maxMs: 30_000 };
// A term may last for months: what ends a run that lived this long is not counted as one more failure in a row.
const healthyMs = 60_000;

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
      await runTerm(options, term, AbortSignal.any([signal, terms.endOf(term)]));
      logger.info({ term }, 'controllers have stopped');
    }
  } finally {
    terms.close();
  }
}

/** Repeats a run that ended although its term goes on. */
async function runTerm(
  { run, clock, random, logger }: LeaderRunOptions,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  for (let failures = 1; !signal.aborted; failures += 1) {
    const startedMs = clock.monotonicMs();
    try {
      // What hangs may go on: its writes carry a term that is over.
      await stopInTime(run(term, signal), { part: 'controllers', clock, logger }, signal);
    } catch (error) {
      if (!isAborted(signal)) {
        logger.error(
          { term, err: error, reason: describeError(error) },
          'the controllers failed, restarting them',
        );
      }
    }
    if (clock.monotonicMs() - startedMs >= healthyMs) failures = 1;
    if (!isAborted(signal)) await pause(clock, backoffMs(backoff, failures, random), signal);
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
