import { join } from 'node:path';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { isDiskFull } from '../../exec/host-error.ts';
import { readLxcState, writeLxcState, type LxcState } from './lxc-state.ts';

type OnChange = (name: string, state: LxcState) => void;

/** A cache of the state files. This process is their only writer. */
export class LxcStateCache {
  readonly #directory: string;
  readonly #known = new Map<string, LxcState>();
  readonly #turns = new KeyedMutex();
  readonly #subscribers = new Set<OnChange>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns the states that this process has read or written so far. */
  list(): ReadonlyMap<string, LxcState> {
    return this.#known;
  }

  /** Calls back when a state is added or changed. Returns a function that unsubscribes. */
  subscribe(onChange: OnChange): () => void {
    this.#subscribers.add(onChange);
    return () => this.#subscribers.delete(onChange);
  }

  async load(name: string): Promise<LxcState | undefined> {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const state = await readLxcState(join(this.#directory, name));
    if (state !== undefined && !this.#known.has(name)) this.#know(name, state);
    return this.#known.get(name);
  }

  save(name: string, state: LxcState): Promise<void> {
    return this.#turns.run(name, () => this.#write(name, state));
  }

  /**
   * Saves a state that can be observed again. On a full disk it is kept only in memory, so that a container that
   * fills the disk can still be removed. The write is skipped if `seen`, the state at the start of the
   * observation, has been replaced since.
   */
  note(name: string, state: LxcState, seen?: LxcState): Promise<void> {
    return this.#turns.run(name, async () => {
      if (seen !== undefined && seen !== this.#known.get(name)) return;
      try {
        await this.#write(name, state);
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        this.#know(name, state);
      }
    });
  }

  forget(name: string): void {
    this.#known.delete(name);
  }

  async #write(name: string, state: LxcState): Promise<void> {
    await writeLxcState(join(this.#directory, name), state);
    this.#know(name, state);
  }

  #know(name: string, state: LxcState): void {
    this.#known.set(name, state);
    for (const onChange of this.#subscribers) onChange(name, state);
  }
}
