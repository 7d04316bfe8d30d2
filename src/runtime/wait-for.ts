import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import type { ClusterApi } from './cluster-api.ts';
import { outlastElection } from './outlast-election.ts';

interface Waiter {
  readonly clock: Clock;
  readonly clusterApi: ClusterApi;
  readonly signal: AbortSignal;
}

/** Returns true when done, or else what is being waited for. Throws to give up. */
export type Check<T> = (object: T) => string | true;

const defaultPatienceMs = 120_000;
const retryMs = 300;

/**
 * Watches an object from the version that the caller has. Returns undefined once it is deleted. Throws when `check` has
 * returned the same text for `patience` milliseconds.
 */
export async function waitFor<T extends KubernetesObject>(
  waiter: Waiter,
  resource: Resource<T>,
  given: T,
  check: Check<T>,
  patience: number | ((object: T) => number | undefined) = defaultPatienceMs,
): Promise<T | undefined> {
  let current = given as T | undefined;
  while (current !== undefined) {
    const state = check(current);
    if (state === true) return current;
    const patienceMs = typeof patience === 'number' ? patience : (patience(current) ?? defaultPatienceMs);
    using deadline = createDeadline(waiter.clock, patienceMs, 'waiting', waiter.signal);
    const until = { ...waiter, signal: deadline.signal };
    current = await nextChange(until, resource, current, (next) => check(next) !== state).catch(
      (error: unknown) => {
        if (waiter.signal.aborted || !deadline.signal.aborted) throw error;
        throw new Error(`Gave up after ${patienceMs / 1_000} s: ${state}`);
      },
    );
  }
  return undefined;
}

/** Like `waitFor`, but throws if the object is deleted meanwhile. */
export async function waitUntil<T extends KubernetesObject>(
  ...order: Parameters<typeof waitFor<T>>
): Promise<T> {
  const found = await waitFor(...order);
  if (found !== undefined) return found;
  throw new Error(`${order[1].kind} ${order[2].metadata.name} was deleted meanwhile`);
}

async function nextChange<T extends KubernetesObject>(
  { clusterApi, clock, signal }: Waiter,
  resource: Resource<T>,
  from: T,
  isNews: (object: T) => boolean,
): Promise<T | undefined> {
  const { name, namespace, uid } = from.metadata;
  const scope = { ...(namespace !== undefined && { namespace }), fieldSelector: `metadata.name=${name}` };
  for (let { resourceVersion = '' } = from.metadata; ;) {
    try {
      for await (const event of clusterApi.watch(resource, { ...scope, resourceVersion }, signal)) {
        if (event.type === 'BOOKMARK') continue;
        if (event.type === 'DELETED' || event.object.metadata.uid !== uid) return undefined;
        if (isNews(event.object)) return event.object;
      }
    } catch (error) {
      // Without the right to watch, or from a version that is too old, this polls.
      if (!isApiError(error)) throw error;
    }
    await clock.sleep(retryMs, signal);
    const found = await outlastElection(() => clusterApi.get(resource, from.metadata, signal));
    if (found === undefined || found.metadata.uid !== uid) return undefined;
    if (isNews(found)) return found;
    resourceVersion = found.metadata.resourceVersion ?? '';
  }
}
