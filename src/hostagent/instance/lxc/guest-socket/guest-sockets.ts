import { join } from 'node:path';
import type { Clock } from '../../../../base/clock.ts';
import { KeyedMutex } from '../../../../base/keyed-mutex.ts';
import type { LxcStateCache } from '../lxc-state-cache.ts';
import { readGuestSocketState, socketDirectory } from './guest-files.ts';
import { serveGuest } from './serve-guest.ts';

export interface GuestSocketsDeps {
  readonly clock: Clock;
  readonly directory: string;
  readonly states: LxcStateCache;
}

/** Keeps a listener for each running container that was started with the guest socket. */
export class GuestSockets {
  readonly #deps: GuestSocketsDeps;
  readonly #open = new Map<string, { readonly atMs: number; readonly close: () => void }>();
  readonly #turns = new KeyedMutex();
  #isStopped = false;

  constructor(deps: GuestSocketsDeps) {
    this.#deps = deps;
  }

  follow(signal: AbortSignal): void {
    const { states } = this.#deps;
    // Errors are ignored: the guest's connections are then refused, and the container's next state change retries.
    const update = (name: string): void => void this.update(name).catch(() => undefined);
    const unsubscribe = states.subscribe(update);
    this.#isStopped = false;
    const stop = (): void => {
      unsubscribe();
      this.#isStopped = true;
      for (const name of this.#open.keys()) update(name);
    };
    signal.addEventListener('abort', stop, { once: true });
    for (const name of states.list().keys()) update(name);
  }

  /** Opens or closes the container's socket, as its state requires. */
  update(name: string): Promise<void> {
    const { clock, states } = this.#deps;
    return this.#turns.run(name, async () => {
      const start = states.list().get(name)?.start;
      const isWanted = !this.#isStopped && start?.isOpen === true && 'guestSocket' in start.attachments;
      const present = this.#open.get(name);
      if (isWanted && present?.atMs === start.atMs) return;
      present?.close();
      this.#open.delete(name);
      if (!isWanted) return;
      const directory = join(this.#deps.directory, name);
      const { owner, seed } = await readGuestSocketState(directory);
      const close = await serveGuest({
        clock,
        owner,
        directory: join(directory, socketDirectory),
        view: () => ({ seed, data: states.list().get(name)?.spec.guestData }),
      });
      this.#open.set(name, { atMs: start.atMs, close });
    });
  }
}
