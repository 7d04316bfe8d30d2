import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { formatKey, type ObjectName, type Resource } from '../api/resource.ts';
import { systemClock, type Clock } from '../base/clock.ts';
import type { ClusterApi, ListOptions, ObjectList } from './cluster-api.ts';
import { electionReasons, retryDuringElection } from './retry-during-election.ts';

export interface Waiter {
  readonly clusterApi: ClusterApi;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
}

/**
 * Returns the result of the wait, or undefined to keep waiting. Throws to give up. It is called after each change, and
 * also every `tickMs` without one, so that it can check its deadline and show progress.
 */
export type WatchEvaluator<Seen, Result> = (seen: Seen) => Promise<Result | undefined> | Result | undefined;

interface Source<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  readonly scope: ListOptions;
  readonly read: () => Promise<ObjectList<T>>;
}

const tickMs = 300;
/**
 * How often the object is also read directly. A watch on a member without quorum just goes silent, whereas a read reports the
 * lost quorum, or a revoked login.
 */
const rereadMs = 10_000;

/**
 * Follows one object, through leader elections, until `evaluate` returns a result. `evaluate` gets undefined for a
 * missing object.
 */
export function watchUntil<T extends KubernetesObject, Result>(
  waiter: Waiter,
  resource: Resource<T>,
  { name, namespace }: ObjectName,
  evaluate: WatchEvaluator<T | undefined, Result>,
): Promise<Result> {
  const inNamespace = namespace === undefined ? {} : { namespace };
  // Not a list request, because the user may be allowed to get only this object.
  const read = async (): Promise<ObjectList<T>> => {
    const found = await waiter.clusterApi.get(resource, { ...inNamespace, name }, waiter.signal);
    return { resourceVersion: found?.metadata.resourceVersion ?? '', items: found ? [found] : [] };
  };
  const scope = { ...inNamespace, fieldSelector: `metadata.name=${name}` };
  return follow(waiter, { resource, scope, read }, ([seen]) => evaluate(seen));
}

/** Like `watchUntil`, for all objects that `scope` selects. */
export function watchListUntil<T extends KubernetesObject, Result>(
  waiter: Waiter,
  resource: Resource<T>,
  scope: ListOptions,
  evaluate: WatchEvaluator<readonly T[], Result>,
): Promise<Result> {
  const read = (): Promise<ObjectList<T>> => waiter.clusterApi.list(resource, scope, waiter.signal);
  return follow(waiter, { resource, scope, read }, evaluate);
}

/**
 * Polls what a watch cannot follow: a subresource, several kinds at once, or a cluster that needs a new connection for
 * each request because its members restart. `attempt` returns undefined to keep waiting, and handles its own errors and
 * deadline.
 */
export async function pollUntil<Result>(
  { signal, clock = systemClock }: Partial<Pick<Waiter, 'clock' | 'signal'>>,
  everyMs: number,
  attempt: WatchEvaluator<void, Result>,
): Promise<Result> {
  for (;;) {
    const result = await attempt();
    if (result !== undefined) return result;
    await clock.sleep(everyMs, signal);
  }
}

/** Alternates between a read and a watch. If the watch fails or is forbidden, this reads once per tick. */
async function follow<T extends KubernetesObject, Result>(
  waiter: Waiter,
  source: Source<T>,
  evaluate: WatchEvaluator<readonly T[], Result>,
): Promise<Result> {
  const { clock = systemClock, signal } = waiter;
  let known: readonly T[] | undefined;
  // During an outage, `evaluate` keeps getting the last known objects, so that a deadline of its own still ends the wait.
  const readOrEnd = async (): Promise<ObjectList<T> | { readonly result: Result }> => {
    try {
      return await source.read();
    } catch (error) {
      const result = known && isApiError(error, ...electionReasons) ? await evaluate(known) : undefined;
      if (result === undefined) throw error;
      return { result };
    }
  };
  for (let mayWatch = true; ;) {
    const list = await retryDuringElection(readOrEnd);
    if ('result' in list) return list.result;
    known = list.items;
    const first = await evaluate(known);
    if (first !== undefined) return first;
    if (!mayWatch) {
      await clock.sleep(tickMs, signal);
      continue;
    }
    using mirror = new Mirror(waiter, source, list);
    for (const endMs = clock.monotonicMs() + rereadMs; clock.monotonicMs() < endMs;) {
      await mirror.waitForChange(clock);
      signal.throwIfAborted();
      if (mirror.hasEnded) break;
      known = mirror.list();
      const result = await evaluate(known);
      if (result !== undefined) return result;
    }
    mayWatch = !mirror.isForbidden;
  }
}

/** A copy of the selected objects, which one watch keeps current. */
class Mirror<T extends KubernetesObject> implements Disposable {
  hasEnded = false;
  isForbidden = false;
  readonly #objects: Map<string, T>;
  readonly #closed = new AbortController();
  readonly #signal: AbortSignal;
  #changed = new AbortController();

  constructor({ clusterApi, signal }: Waiter, source: Source<T>, list: ObjectList<T>) {
    this.#objects = new Map(list.items.map((object) => [formatKey(object.metadata), object]));
    this.#signal = signal;
    void this.#receive(clusterApi, source, list.resourceVersion);
  }

  list(): readonly T[] {
    return [...this.#objects.values()];
  }

  /** Waits for at most one tick. */
  async waitForChange(clock: Clock): Promise<void> {
    // Both a change and the waiter's signal abort the sleep; the caller checks the signal.
    await clock.sleep(tickMs, AbortSignal.any([this.#signal, this.#changed.signal])).catch(() => undefined);
    this.#changed = new AbortController();
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  async #receive(api: ClusterApi, { resource, scope }: Source<T>, resourceVersion: string): Promise<void> {
    try {
      for await (const event of api.watch(resource, { ...scope, resourceVersion }, this.#closed.signal)) {
        if (event.type === 'BOOKMARK') continue;
        const key = formatKey(event.object.metadata);
        if (event.type === 'DELETED') this.#objects.delete(key);
        else this.#objects.set(key, event.object);
        this.#changed.abort();
      }
    } catch (error) {
      // The error is not thrown, because the next read reports any failure that persists.
      this.isForbidden = isApiError(error, 'Forbidden');
    }
    this.hasEnded = true;
  }
}
