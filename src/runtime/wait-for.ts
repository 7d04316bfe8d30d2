import { findCondition, type ObjectWithConditions } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import { watchUntil, type Waiter } from './watch-until.ts';

/** Returns true when done, or else what is being waited for. Throws to give up. */
export type WaitCheck<T> = (object: T) => Promise<string | true> | string | true;

export interface WaitOptions<T> {
  /** How long `check` may return the same text. The default is two minutes. */
  readonly stallMs?: number | ((object: T) => number | undefined) | undefined;
  /** The limit of the whole wait, apart from the retries of its first read during an election. The default is none. */
  readonly totalMs?: number | undefined;
  /** The caller's version of the object may be outdated, so only a fresh one is checked. */
  readonly rereads?: boolean;
  /** Gets each text of `check`, and how long it has stood. May throw to give up. */
  readonly onWaiting?: (state: string, stoodMs: number, object: T) => void;
  readonly explainTimeout?: (state: string, limitMs: number) => Error;
  /** For `waitUntil`. */
  readonly explainDeletion?: (subject: string) => Error;
}

const defaultStallMs = 120_000;

/** The one wait for an object that exists. Returns undefined once it is deleted, or replaced by another of its name. */
export async function waitFor<T extends KubernetesObject>(
  waiter: Waiter,
  resource: Resource<T>,
  given: T,
  check: WaitCheck<T>,
  options: WaitOptions<T> = {},
): Promise<T | undefined> {
  const { stallMs, totalMs = Infinity, rereads, onWaiting, explainTimeout = describeTimeout } = options;
  const { clock = systemClock } = waiter;
  const first = rereads === true ? undefined : await check(given);
  if (first === true) return given;
  const startMs = clock.monotonicMs();
  let last = { state: first, sinceMs: startMs, object: given };
  const { found } = await watchUntil(waiter, resource, given.metadata, async (seen) => {
    if (seen === undefined || seen.metadata.uid !== given.metadata.uid) return { found: undefined };
    const state = await check(seen);
    if (state === true) return { found: seen };
    const nowMs = clock.monotonicMs();
    if (state !== last.state) last = { state, sinceMs: nowMs, object: seen };
    onWaiting?.(state, nowMs - last.sinceMs, seen);
    const limitMs = (typeof stallMs === 'function' ? stallMs(last.object) : stallMs) ?? defaultStallMs;
    if (nowMs - last.sinceMs >= limitMs) throw explainTimeout(state, limitMs);
    if (nowMs - startMs > totalMs) throw explainTimeout(state, totalMs);
    return undefined;
  });
  return found;
}

function describeTimeout(state: string, limitMs: number): Error {
  return new Error(`Gave up after ${limitMs / 1_000} s: ${state}`);
}

/** Like `waitFor`, but throws if the object is deleted meanwhile. */
export async function waitUntil<T extends KubernetesObject>(
  ...order: Parameters<typeof waitFor<T>>
): Promise<T> {
  const found = await waitFor(...order);
  if (found !== undefined) return found;
  const [, { kind }, { metadata }, , options] = order;
  const subject = `${kind} ${metadata.name}`;
  throw options?.explainDeletion?.(subject) ?? new Error(`${subject} was deleted meanwhile`);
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
