import { KeyedCounters } from './counts.ts';

export interface FairLimits {
  /** The number of workers that any work may use, and the maximum for one namespace. */
  readonly workers: number;
  /** Extra workers for when the regular ones are busy, so that one namespace's long work does not block the others. */
  readonly spareWorkers?: number | undefined;
}

/** Runs `wait` without holding a worker. For waits whose length a user controls. */
export type ReleaseWorkerWhile = <T>(wait: () => Promise<T>) => Promise<T>;

/** A worker that is held until it is disposed. */
export interface Worker extends Disposable {
  /**
   * Releases the worker during a wait. Afterwards, the work gets the namespace's next free worker. The signal aborts
   * only the wait for that worker.
   */
  whileIdle<T>(wait: () => Promise<T>, signal: AbortSignal): Promise<T>;
}

type Start = (release: () => void) => void;

interface Line {
  /** Work that resumes after a wait goes first, because it may be keeping an instance stopped. */
  readonly resumed: Set<Start>;
  readonly fresh: Set<Start>;
  /** Starts only when the namespace has no other work waiting. */
  readonly background: Set<Start>;
}

/** Whether the namespace may start more work, given the work that is running. */
export function hasFreeWorker(
  { workers, spareWorkers = 0 }: FairLimits,
  running: KeyedCounters,
  namespace: string,
): boolean {
  if (running.total < workers) return true;
  return running.of(namespace) < workers && running.hasShareFor(namespace, workers + spareWorkers);
}

/**
 * Shares workers among namespaces. A free worker goes to the namespace that has the fewest workers, and round-robin
 * among equals. Within a namespace, work starts in order of arrival.
 */
export class FairQueue {
  readonly #limits: FairLimits;
  readonly #running = new KeyedCounters();
  /** Ordered by how long each namespace has waited for its next worker. */
  readonly #lines = new Map<string, Line>();

  constructor(limits: FairLimits) {
    this.#limits = limits;
  }

  /** Waits for a worker. */
  async take(namespace: string, signal: AbortSignal): Promise<Worker> {
    return this.#hold(namespace, await this.#wait(namespace, 'fresh', signal));
  }

  /** Like `take`, but with a callback, which runs synchronously if a worker is free. Returns a function that cancels the wait. */
  enqueue(namespace: string, start: (worker: Worker) => void): () => void {
    return this.#join(namespace, 'fresh', (release) => start(this.#hold(namespace, release)));
  }

  /** Like `enqueue`, but all other work of the namespace goes first, even if it arrives later. */
  enqueueBackground(namespace: string, start: (worker: Worker) => void): () => void {
    return this.#join(namespace, 'background', (release) => start(this.#hold(namespace, release)));
  }

  #hold(namespace: string, first: () => void): Worker {
    let release = first;
    return {
      whileIdle: async (wait, signal) => {
        release();
        try {
          return await wait();
        } finally {
          release = await this.#wait(namespace, 'resumed', signal);
        }
      },
      [Symbol.dispose]: () => release(),
    };
  }

  #wait(namespace: string, kind: keyof Line, signal: AbortSignal): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const abort = (): void => {
        leave();
        reject(signal.reason as Error); // our signals abort with errors
      };
      signal.addEventListener('abort', abort, { once: true });
      const leave = this.#join(namespace, kind, (release) => {
        signal.removeEventListener('abort', abort);
        resolve(release);
      });
    });
  }

  #join(namespace: string, kind: keyof Line, start: Start): () => void {
    const line = this.#lines.get(namespace) ?? {
      resumed: new Set(),
      fresh: new Set(),
      background: new Set(),
    };
    this.#lines.set(namespace, line);
    line[kind].add(start);
    this.#fill();
    return () => {
      if (line[kind].delete(start) && isEmpty(line)) this.#lines.delete(namespace);
    };
  }

  #fill(): void {
    for (let next = this.#findNext(); next !== undefined; next = this.#findNext()) {
      const [namespace, line] = next;
      const starts = [line.resumed, line.fresh].find(({ size }) => size > 0) ?? line.background;
      const [start] = starts;
      if (start === undefined) return;
      starts.delete(start);
      this.#lines.delete(namespace);
      if (!isEmpty(line)) this.#lines.set(namespace, line);
      const subtract = this.#running.add(namespace);
      start(() => {
        subtract();
        this.#fill();
      });
    }
  }

  #findNext(): readonly [namespace: string, line: Line] | undefined {
    let next: readonly [string, Line] | undefined;
    for (const entry of this.#lines) {
      if (next === undefined || this.#running.of(entry[0]) < this.#running.of(next[0])) next = entry;
      if (this.#running.of(next[0]) === 0) break;
    }
    return next !== undefined && hasFreeWorker(this.#limits, this.#running, next[0]) ? next : undefined;
  }
}

function isEmpty({ resumed, fresh, background }: Line): boolean {
  return resumed.size + fresh.size + background.size === 0;
}
