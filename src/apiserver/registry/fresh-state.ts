import { isApiError } from '../../api/api-error.ts';
import type { Store, StoredEntry } from '../../consensus/store/store.ts';

/** The write lost against another one that changed the same state meanwhile: look again. */
export class LostRace extends Error {
  override readonly name = 'LostRace';
  /** What the client is told when the race is lost again and again, or must not be repeated. */
  readonly refusal: Error;
  readonly maxAttempts: number;

  /** `isShared`: it lost on a key that writes of many objects share, where each loss is the success of another. */
  constructor(refusal: Error, isShared = false) {
    super('the write lost a race');
    this.refusal = refusal;
    this.maxAttempts = isShared ? 100 : 6;
  }
}

/**
 * Writes start from this member's cache, which may lag behind the leader. So a refusal that fresher state could turn
 * into success is not final at the first attempt: the later ones wait for everything that was committed before them.
 */
export async function withFreshState<T>(
  store: Store,
  signal: AbortSignal,
  attempt: () => Promise<T>,
): Promise<T> {
  for (let number = 1; ; number += 1) {
    if (number > 1) await store.readBarrier(signal);
    try {
      return await attempt();
    } catch (error) {
      if (error instanceof LostRace && number >= error.maxAttempts) throw error.refusal;
      const mayBeStale = number === 1 && isApiError(error, 'NotFound', 'Conflict', 'AlreadyExists');
      if (!(error instanceof LostRace) && !mayBeStale) throw error;
    }
  }
}

/**
 * For a write that would change nothing of `entry`. No commit compares that with the store, and a member that lags or is cut off would
 * say yes to a request that only its cache fulfils.
 */
export async function requireNewest(
  store: Store,
  { key, revision }: StoredEntry,
  refuse: () => Error,
  signal: AbortSignal,
): Promise<void> {
  await store.readBarrier(signal);
  if (store.get(key)?.revision !== revision) throw new LostRace(refuse());
}

/** Resolves once this member has seen the state of the cluster since it started; rejects when that takes too long. */
export type FirstSight = (signal: AbortSignal) => Promise<void>;

/**
 * A member starts with nothing in memory, and learns what there is from the leader. Until then it would say that kinds,
 * objects and logins do not exist: scripts read that as deleted.
 */
export function createFirstSight(store: Store): FirstSight {
  const seen = { isComplete: false };
  return async (signal) => {
    if (seen.isComplete) return;
    await store.readBarrier(signal);
    seen.isComplete = true;
  };
}
