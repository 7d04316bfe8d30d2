import type { Clock } from './clock.ts';

/** A signal that aborts after `ms` or with `parent`; dispose it so that no timer is left behind. */
export interface Deadline extends Disposable {
  readonly signal: AbortSignal;
  /** Cancels the timeout. The signal then aborts only with `parent`. */
  lift(): void;
  /** Starts the timeout again, for work that has made progress. */
  renew(): void;
}

export class DeadlineError extends Error {
  override readonly name = 'DeadlineError';
}

/** `doing` completes the sentence "gave up after N ms while …". */
export function createDeadline(clock: Clock, ms: number, doing: string, parent?: AbortSignal): Deadline {
  const controller = new AbortController();
  // Avoids AbortSignal.any(), whose bookkeeping for the garbage collector would add a cost to every request.
  const follow = (): void => controller.abort(parent?.reason);
  const expire = (): void => {
    parent?.removeEventListener('abort', follow);
    controller.abort(new DeadlineError(`timed out after ${ms} ms while ${doing}`));
  };
  let isDisposed = false;
  let cancel = clock.after(ms, expire);
  if (parent?.aborted === true) follow();
  else parent?.addEventListener('abort', follow, { once: true });
  return {
    signal: controller.signal,
    lift: () => cancel(),
    renew() {
      cancel();
      if (!isDisposed) cancel = clock.after(ms, expire);
    },
    [Symbol.dispose]() {
      isDisposed = true;
      cancel();
      parent?.removeEventListener('abort', follow);
    },
  };
}

/** Whether the work succeeds in time. For callers that have no use for the cause of a failure. */
export async function succeedsWithin(
  clock: Clock,
  ms: number,
  work: (signal: AbortSignal) => Promise<void>,
  parent: AbortSignal,
): Promise<boolean> {
  using deadline = createDeadline(clock, ms, 'waiting for the cluster', parent);
  try {
    await work(deadline.signal);
    return true;
  } catch {
    return false;
  }
}

/** Passes the chunks on, and renews the deadline with each. It then expires only if the writer or the reader stalls. */
export async function* renewDeadlinePerChunk<T>(
  deadline: Pick<Deadline, 'renew'>,
  chunks: AsyncIterable<T>,
): AsyncGenerator<T> {
  for await (const chunk of chunks) {
    deadline.renew();
    yield chunk;
  }
}
