import { findCondition, type ObjectWithConditions } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import { watchUntil, type Waiter } from './watch-until.ts';

/** Returns true when done, or else what is being waited for. Throws to give up. */
export type WaitCheck<T> = (object: T) => string | true;

const defaultTimeoutMs = 120_000;

/**
 * Watches an object, unless the version that the caller has already passes `check`. Returns undefined once it is deleted. Throws when `check` has
 * returned the same text for `waitLimit` milliseconds.
 */
export async function waitFor<T extends KubernetesObject>(
  waiter: Waiter,
  resource: Resource<T>,
  given: T,
  check: WaitCheck<T>,
  waitLimit: number | ((object: T) => number | undefined) = defaultTimeoutMs,
): Promise<T | undefined> {
  const { clock = systemClock } = waiter;
  const first = check(given);
  if (first === true) return given;
  let last = { state: first, sinceMs: clock.monotonicMs(), object: given };
  const { found } = await watchUntil(waiter, resource, given.metadata, (seen) => {
    if (seen === undefined || seen.metadata.uid !== given.metadata.uid) return { found: undefined };
    const state = check(seen);
    if (state === true) return { found: seen };
    if (state !== last.state) last = { state, sinceMs: clock.monotonicMs(), object: seen };
    const timeoutMs =
      typeof waitLimit === 'number' ? waitLimit : (waitLimit(last.object) ?? defaultTimeoutMs);
    if (clock.monotonicMs() - last.sinceMs < timeoutMs) return undefined;
    throw new Error(`Gave up after ${timeoutMs / 1_000} s: ${state}`);
  });
  return found;
}

/** Like `waitFor`, but throws if the object is deleted meanwhile. */
export async function waitUntil<T extends KubernetesObject>(
  ...order: Parameters<typeof waitFor<T>>
): Promise<T> {
  const found = await waitFor(...order);
  if (found !== undefined) return found;
  throw new Error(`${order[1].kind} ${order[2].metadata.name} was deleted meanwhile`);
}

/** Like `waitUntil`, but `judge` sees only the condition of this type, once that describes the current spec. */
export function waitForCondition<T extends ObjectWithConditions>(
  waiter: Waiter,
  resource: Resource<T>,
  given: T,
  type: string,
  judge: WaitCheck<Condition>,
): Promise<T> {
  return waitUntil(waiter, resource, given, ({ metadata: { generation }, status }) => {
    const found = findCondition(status, type);
    const isCurrent = found !== undefined && (found.observedGeneration ?? generation) === generation;
    return isCurrent ? judge(found) : 'waiting for the cluster';
  });
}
