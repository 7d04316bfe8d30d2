import { isApiError } from '../api/api-error.ts';
import { parseKey } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { FairQueue, type FairLimits, type ReleaseWorkerWhile, type Worker } from '../base/fair-queue.ts';
import { alignLongTimer } from '../base/align-timer.ts';
import type { Logger } from '../base/logger.ts';
import { backoffMs, isAborted, type BackoffRange, type Random } from './backoff.ts';

/**
 * A deduplicating queue of keys. A key is never handled concurrently: if it is added while it is being handled, it is
 * handled again afterwards. Namespaces share the workers as in `FairQueue`.
 */
export interface WorkQueue {
  add(key: string): void;
  /** Adds the key after a time, unless it is handled before that. The earlier of two times wins. */
  addAfter(key: string, ms: number): void;
  /**
   * Handles keys until the signal aborts; resolves when the last handler has returned. Keys that were added
   * before are kept, keys added after it are dropped.
   */
  run(signal: AbortSignal): Promise<void>;
  readonly counts: WorkQueueCounts;
}

export interface WorkQueueCounts {
  readonly waiting: number;
  readonly delayed: number;
  readonly running: number;
  /** Counts since the start: handler calls that returned, threw, or hit a write conflict. */
  readonly handled: number;
  readonly failed: number;
  readonly conflicts: number;
}

/** `recheckMs` requeues the key after about that time. */
export interface WorkResult {
  readonly recheckMs?: number;
  /** Lets the other waiting keys of the namespace go before the recheck, for up to a minute. */
  readonly isBackground?: boolean;
}

export interface WorkQueueOptions extends FairLimits {
  readonly name: string;
  /** The namespace whose share of the workers a key uses. By default, the key's own. */
  readonly namespaceOf?: ((key: string) => string) | undefined;
  /** An error is logged and retried with backoff. Write conflicts are not logged. */
  readonly handle: (
    key: string,
    signal: AbortSignal,
    whileIdle: ReleaseWorkerWhile,
  ) => Promise<WorkResult | undefined>;
  /** The longest that one call of `handle` may take before its signal aborts. */
  readonly deadlineMs: number;
  readonly backoff?: BackoffRange;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

const defaultBackoff: BackoffRange = { initialMs: 200, maxMs: 60_000 };
// Without a limit, a namespace that always has keys waiting would never get its background rechecks.
const backgroundLimitMs = 60_000;

export function createWorkQueue(options: WorkQueueOptions): WorkQueue {
  return new KeyQueue(options);
}

interface Timer {
  readonly atMs: number;
  readonly cancel: () => void;
}

class KeyQueue implements WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #workers: FairQueue;
  readonly #waiting = new Set<string>();
  readonly #running = new Set<string>();
  /** Keys that were added while running. They go back to `#waiting` when their handler returns. */
  readonly #again = new Set<string>();
  /** Keys whose background recheck waits for a worker, each with the function that withdraws it. */
  readonly #background = new Map<string, () => void>();
  readonly #timers = new Map<string, Timer>();
  readonly #failures = new Map<string, number>();
  readonly #totals = { handled: 0, failed: 0, conflicts: 0 };
  #signal: AbortSignal | undefined;
  #idle: (() => void) | undefined;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
    this.#workers = new FairQueue(options);
  }

  get counts(): WorkQueueCounts {
    return {
      waiting: this.#waiting.size + this.#again.size + this.#background.size,
      delayed: this.#timers.size,
      running: this.#running.size,
      ...this.#totals,
    };
  }

  add(key: string): void {
    if (this.#signal?.aborted === true) return;
    if (this.#running.has(key)) this.#again.add(key);
    else if (!this.#waiting.has(key)) {
      this.#withdraw(key);
      this.#waiting.add(key);
      if (this.#signal !== undefined) this.#enqueue(key, this.#signal);
    }
  }

  addAfter(key: string, ms: number): void {
    this.#schedule(key, ms, () => this.add(key));
  }

  #schedule(key: string, ms: number, add: () => void): void {
    if (this.#signal?.aborted === true) return;
    const { clock } = this.#options;
    const atMs = clock.monotonicMs() + ms;
    const existing = this.#timers.get(key);
    if (existing !== undefined && existing.atMs <= atMs) return;
    existing?.cancel();
    const cancel = clock.after(ms, () => {
      this.#timers.delete(key);
      add();
    });
    this.#timers.set(key, { atMs, cancel });
  }

  async run(signal: AbortSignal): Promise<void> {
    if (this.#signal !== undefined) throw new Error(`work queue ${this.#options.name} is already running`);
    this.#signal = signal;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.#idle = () => {
      resolve(undefined);
    };
    signal.addEventListener('abort', this.#stop, { once: true });
    if (signal.aborted) this.#stop();
    // Iterate over a copy, because a handler that starts at once may add keys.
    for (const key of Array.from(this.#waiting)) this.#enqueue(key, signal);
    await promise;
  }

  readonly #stop = (): void => {
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#waiting.clear();
    this.#again.clear();
    for (const key of this.#background.keys()) this.#withdraw(key);
    if (this.#running.size === 0) this.#idle?.();
  };

  #enqueue(key: string, signal: AbortSignal): void {
    this.#workers.enqueue(this.#namespaceOf(key), (worker) => void this.#work(key, worker, signal));
  }

  #addBackground(key: string, signal: AbortSignal): void {
    if (this.#waiting.has(key)) return;
    const start = (worker: Worker): void => void this.#work(key, worker, signal);
    const withdraw = this.#workers.enqueueBackground(this.#namespaceOf(key), start);
    // A worker was free.
    if (this.#running.has(key)) return;
    this.#background.set(key, withdraw);
    this.addAfter(key, backgroundLimitMs);
  }

  #withdraw(key: string): void {
    this.#background.get(key)?.();
    this.#background.delete(key);
  }

  #namespaceOf(key: string): string {
    return this.#options.namespaceOf?.(key) ?? parseKey(key).namespace ?? '';
  }

  async #work(key: string, worker: Worker, signal: AbortSignal): Promise<void> {
    using _worker = worker;
    if (signal.aborted) {
      // Yield first: releasing the worker synchronously would start the next queued key recursively, and overflow the stack.
      await Promise.resolve();
      return;
    }
    const { clock, deadlineMs, handle, name } = this.#options;
    this.#waiting.delete(key);
    this.#background.delete(key);
    this.#running.add(key);
    this.#timers.get(key)?.cancel();
    this.#timers.delete(key);
    try {
      using deadline = createDeadline(clock, deadlineMs, `handling ${name} ${key}`, signal);
      const result = await handle(key, deadline.signal, (wait) => worker.whileIdle(wait, deadline.signal));
      this.#totals.handled += 1;
      this.#failures.delete(key);
      if (result?.recheckMs !== undefined) {
        const add = () => (result.isBackground === true ? this.#addBackground(key, signal) : this.add(key));
        this.#schedule(key, alignLongTimer(clock, result.recheckMs), add);
      }
    } catch (error) {
      // An error after the stop is caused by the stop itself, and is not retried.
      if (!isAborted(signal)) this.#retry(key, error);
    }
    this.#running.delete(key);
    if (isAborted(signal)) this.#stop();
    else if (this.#again.delete(key)) this.add(key);
  }

  #retry(key: string, error: unknown): void {
    const { backoff = defaultBackoff, logger, name, random } = this.#options;
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    const retryMs = backoffMs(backoff, failures, random);
    if (isApiError(error, 'Conflict')) this.#totals.conflicts += 1;
    else {
      this.#totals.failed += 1;
      logger.warn({ err: error, queue: name, key, failures, retryMs }, 'handling a key failed, retrying');
    }
    this.addAfter(key, retryMs);
  }
}
