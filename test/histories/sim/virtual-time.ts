// Replaces the timers and clocks of this process. Time advances only when the event loop has nothing left to do, so
// file I/O takes no time. With one thread in the pool, it also completes in the order in which it was requested.
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';

import { TimerQueue } from './timer-queue.ts';

const RealDate = Date;
const realImmediate = setImmediate;
const current = new AsyncLocalStorage<Owner>();
const state = { nowMs: 0, queue: new TimerQueue<() => void>() };

export const epochMs = Date.parse('2026-01-01T00:00:00Z');

/** A simulated process. Once it is killed, none of its timers fires, so it stops without running any cleanup code. */
export class Owner {
  isAlive = true;

  run<T>(work: () => T): T {
    return current.run(this, work);
  }

  /** Returns a function that cancels the timer. */
  after(ms: number, callback: () => void): () => void {
    return state.queue.add(state.nowMs + Math.max(0, ms), () => {
      if (this.isAlive) this.run(callback);
    });
  }

  kill(): void {
    this.isAlive = false;
  }
}

/** Owns what belongs to no simulated process. */
export const outside = new Owner();

export function findOwner(): Owner {
  return current.getStore() ?? outside;
}

/** Drops all timers, and with them all that is left of the last simulation. */
export function resetTime(nowMs: number): void {
  state.nowMs = nowMs;
  state.queue = new TimerQueue();
}

class Timer {
  readonly #start: () => () => void;
  #cancel: () => void;

  constructor(callback: () => void, ms: number, isRepeated: boolean) {
    const owner = findOwner();
    this.#start = () =>
      owner.after(ms, () => {
        if (isRepeated) this.#cancel = this.#start();
        callback();
      });
    this.#cancel = this.#start();
  }

  close(): void {
    this.#cancel();
  }

  refresh(): this {
    this.#cancel();
    this.#cancel = this.#start();
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

function sleep<T>(ms: number, value: T, { signal }: { readonly signal?: AbortSignal } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel();
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const cancel = findOwner().after(ms, () => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

type Callback = (...given: unknown[]) => void;

export function installVirtualTime(): void {
  if (process.env['UV_THREADPOOL_SIZE'] !== '1') throw new Error('a simulation needs UV_THREADPOOL_SIZE=1');
  const start =
    (isRepeated: boolean) =>
    (callback: Callback, ms = 1, ...given: unknown[]) =>
      new Timer(() => callback(...given), Math.max(1, ms), isRepeated);
  const clear = (timer: Timer | undefined): void => timer?.close();
  const callbacks = {
    setTimeout: start(false),
    setInterval: start(true),
    setImmediate: (callback: Callback, ...given: unknown[]) => new Timer(() => callback(...given), 0, false),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, callbacks);
  Object.assign(timers, callbacks);
  Object.assign(timerPromises, {
    setTimeout: (ms: number, value: unknown, options?: object) => sleep(Math.max(1, ms), value, options),
    setImmediate: (value: unknown, options?: object) => sleep(0, value, options),
  });
  syncBuiltinESMExports();
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    const message = 'The operation was aborted due to timeout';
    findOwner().after(ms, () => controller.abort(new DOMException(message, 'TimeoutError')));
    return controller.signal;
  };
  performance.now = () => state.nowMs;
  RealDate.now = () => epochMs + Math.floor(state.nowMs);
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, given, newTarget) =>
      Reflect.construct(target, given.length === 0 ? [target.now()] : given, newTarget) as Date,
  });
  process.on('beforeExit', () => {
    const next = state.queue.take();
    if (next === undefined) return;
    state.nowMs = next.atMs;
    realImmediate(next.value);
  });
}
