import type { Clock } from '../../../base/clock.ts';
import type { ListingFreshness, PoolRef } from '../driver.ts';

/** How long a listing is cached. The pool agent lists the pool every minute, which detects changes by an administrator. */
export const listingCacheTtlMs = 90_000;

interface PoolState<Listing> {
  kept?: { readonly listing: Listing; readonly atMs: number } | undefined;
  /** Increases when a change begins or ends. */
  version: number;
  changing: number;
}

/** Caches each pool's last listing, because listing costs as much as a change. Only for pools that no other member changes. */
export class PoolListingCache<Listing extends { readonly mark?: string }> {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #pools = new Map<string, PoolState<Listing>>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  async read(pool: PoolRef, freshness: ListingFreshness, list: () => Promise<Listing>): Promise<Listing> {
    const state = this.#stateOf(pool);
    const { kept, version } = state;
    const atMs = this.#clock.monotonicMs();
    if (freshness === 'recent' && kept !== undefined && atMs - kept.atMs < listingCacheTtlMs)
      return kept.listing;
    state.kept = undefined;
    const listing = await list();
    // Not cached if the listing overlapped a change, which it may or may not show, or if the pool is missing and may return.
    if (state.version === version && state.changing === 0 && listing.mark !== undefined)
      state.kept = { listing, atMs };
    return listing;
  }

  /** Without `update`, or after a failure, the effect is unknown, and the next read lists the pool. */
  async change<Result>(
    pool: PoolRef,
    work: () => Promise<Result>,
    update?: (listing: Listing, result: Result) => Listing,
  ): Promise<Result> {
    const state = this.#stateOf(pool);
    if (update === undefined) state.kept = undefined;
    state.version += 1;
    state.changing += 1;
    try {
      const result = await work();
      const { kept } = state;
      state.kept = kept && update && { ...kept, listing: update(kept.listing, result) };
      return result;
    } catch (error) {
      state.kept = undefined;
      throw error;
    } finally {
      state.version += 1;
      state.changing -= 1;
    }
  }

  #stateOf({ source, uid }: PoolRef): PoolState<Listing> {
    const key = `${uid} ${source}`;
    const state = this.#pools.get(key) ?? { version: 0, changing: 0 };
    this.#pools.set(key, state);
    return state;
  }
}
