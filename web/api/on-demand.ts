import { signal, type ReadonlySignal } from '@preact/signals';

// Updates continue for this long, so that a user who returns to a view finds it filled.
const lingerMs = 60_000;

/** A value that is kept up to date for as long as something on the page shows it. */
export function onDemand<T>(
  initial: T,
  keep: (set: (value: T) => void, signal: AbortSignal) => Promise<void>,
  { lingers = true } = {},
): ReadonlySignal<T> {
  let running: AbortController | undefined;
  let timer: number | undefined;
  const stop = (): void => {
    running?.abort();
    running = undefined;
  };
  const value = signal(initial, {
    watched() {
      clearTimeout(timer);
      if (running !== undefined) return;
      running = new AbortController();
      const { signal: stopped } = running;
      const set = (next: T): void => {
        if (!stopped.aborted) value.value = next;
      };
      // Deferred, so that the value does not change during the render that subscribed to it.
      queueMicrotask(() => void keep(set, stopped));
    },
    unwatched() {
      timer = setTimeout(stop, lingers ? lingerMs : 100);
    },
  });
  return value;
}

/** Returns the value for a key, and creates it on first use. */
export function share<T>(known: Map<string, T>, key: string, make: () => T): T {
  const found = known.get(key) ?? make();
  known.set(key, found);
  return found;
}
