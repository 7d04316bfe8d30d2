import { join } from 'node:path';
import { Turns } from '../../../base/turns.ts';
import { isDiskFull } from '../../exec/host-error.ts';
import { readLxcState, writeLxcState, type LxcState } from './lxc-state.ts';

type OnChange = (name: string, state: LxcState) => void;

/** The state files, as last read or written: we are their only writer. */
export class LxcStates {
  readonly #directory: string;
  readonly #known = new Map<string, LxcState>();
  readonly #turns = new Turns();
  readonly #subscribers = new Set<OnChange>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Those that were read since this process began. */
  list(): ReadonlyMap<string, LxcState> {
    return this.#known;
  }

  /** Calls back when there is one more, or one has changed; the answer ends it. */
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
   * What was only seen can be found out again. On a full disk it stays unwritten: what fills it has to be able to go.
   * It is dropped when `seen`, the state with which the look began, has been replaced since.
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
