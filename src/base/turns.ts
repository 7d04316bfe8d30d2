import { orAborted } from './or-aborted.ts';

/** For each key one task at a time, in the order in which they came. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>();

  isTaken(key: string): boolean {
    return this.#last.has(key);
  }

  /** The signal ends the wait. A task that has begun is waited for. */
  async take<T>(key: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key) ?? Promise.resolve();
    const turn = orAborted(before, signal).then(() => {
      signal.throwIfAborted();
      return task();
    });
    const over: Promise<void> = Promise.allSettled([before, turn]).then(() => {
      if (this.#last.get(key) === over) this.#last.delete(key);
    });
    this.#last.set(key, over);
    return turn;
  }
}
