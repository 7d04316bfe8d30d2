import type { Clock } from '../../base/clock.ts';

/**
 * The members that have announced a stop and have not yet returned. This is the leader's soft state: a stopping member
 * announces itself again to the next leader.
 */
export class AnnouncedShutdowns {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #names = new Set<string>();
  readonly #waiting = new Map<string, (isDone: boolean) => void>();
  readonly #listeners = new Set<() => void>();

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** Records that the member is stopping. Resolves with true once it is released, or with false after `waitMs`. */
  async announce(name: string, waitMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#settle(name, false);
    this.#names.add(name);
    this.#waiting.set(name, resolve);
    const cancel = this.#clock.after(waitMs, () => resolve(false));
    for (const told of [...this.#listeners]) told();
    const isDone = await promise;
    cancel();
    return isDone;
  }

  /** Lets these members proceed with their stop. They stay listed as departing. */
  release(names: ReadonlySet<string>): void {
    for (const name of names) this.#settle(name, true);
  }

  returned(name: string): void {
    this.#settle(name, false);
    this.#names.delete(name);
  }

  clear(): void {
    for (const name of [...this.#names]) this.returned(name);
  }

  /** Calls back when a member announces a stop. Returns a function that unsubscribes. */
  subscribe(told: () => void): () => void {
    this.#listeners.add(told);
    return () => this.#listeners.delete(told);
  }

  #settle(name: string, isDone: boolean): void {
    this.#waiting.get(name)?.(isDone);
    this.#waiting.delete(name);
  }
}
