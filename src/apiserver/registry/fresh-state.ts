import { isApiError } from '../../api/api-error.ts';
import type { Store, StoredEntry } from '../../consensus/store/store.ts';

/** The write conflicted with a concurrent one, and should be retried with fresh state. */
export class WriteConflict extends Error {
  override readonly name = 'LostRace';
  /** The error that the client gets if the retries run out, or if the write must not be retried. */
  readonly refusal: Error;
  readonly maxAttempts: number;

  /** `isShared`: the conflict was on a key that many objects' writes share. That is common, so more retries are allowed. */
  constructor(refusal: Error, isShared = false) {
    super('the write lost a race');
    this.refusal = refusal;
    this.maxAttempts = isShared ? 100 : 6;
  }
}

/**
 * Writes start from this member's cache, which may lag behind the leader. So if the first attempt fails in a way that
 * fresher state could fix, it is retried. Every retry first waits for a read barrier.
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
      if (error instanceof WriteConflict && number >= error.maxAttempts) throw error.refusal;
      const mayBeStale = number === 1 && isApiError(error, 'NotFound', 'Conflict', 'AlreadyExists');
      if (!(error instanceof WriteConflict) && !mayBeStale) throw error;
    }
  }
}

/**
 * Confirms that `entry` is current, for a write that changes nothing. No commit would check that, so a lagging or
 * partitioned member could otherwise report success based on its stale cache.
 */
export async function requireCurrentRevision(
  store: Store,
  { key, revision }: StoredEntry,
  refuse: () => Error,
  signal: AbortSignal,
): Promise<void> {
  await store.readBarrier(signal);
  if (store.get(key)?.revision !== revision) throw new WriteConflict(refuse());
}

/** Resolves once this member has loaded the cluster's state since it started. Rejects if that takes too long. */
export type InitialSync = (signal: AbortSignal) => Promise<void>;

/**
 * A member starts with an empty cache, and fills it from the leader. Until then it would report that kinds, objects and
 * logins do not exist, which scripts would read as deleted.
 */
export function createInitialSync(store: Store): InitialSync {
  const seen = { isComplete: false };
  return async (signal) => {
    if (seen.isComplete) return;
    await store.readBarrier(signal);
    seen.isComplete = true;
  };
}
