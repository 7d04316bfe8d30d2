import { raceWithAbort } from './race-with-abort.ts';

/** Runs one task at a time for each key, in order of arrival. */
export class KeyedMutex {
  readonly #last = new Map<string, Promise<unknown>>();

  isTaken(key: string): boolean {
    return this.#last.has(key);
  }

  /** The signal aborts only the wait. A task that has started is awaited. */
  async take<T>(key: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key) ?? Promise.resolve();
    const turn = raceWithAbort(before, signal).then(() => {
      signal.throwIfAborted();
      return task();
    });
    const over: Promise<void> = Promise.allSettled([before, turn]).then(() => {
      if (this.#last.get(key) === over) this.#last.delete(key);
    });
    this.#last.set(key, over);
    return turn;
  }

  /** Like `take`, but the wait cannot be aborted. */
  run<T>(key: string, task: () => Promise<T>): Promise<T> {
    return this.take(key, new AbortController().signal, task);
  }
}

/** Returns a function that runs tasks one at a time, in the order in which they came, whether or not they fail. */
export function oneAtATime(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const done = last.then(task);
    last = done.catch(() => undefined);
    return done;
  };
}
