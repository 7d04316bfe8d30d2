import assert from 'node:assert/strict';
import {
  PoolListingCache,
  listingCacheTtlMs,
} from '../../../../../src/hostagent/storage/block/pool-listing-cache.ts';
import type { ListingFreshness } from '../../../../../src/hostagent/storage/driver.ts';
import { FakeClock } from '../../../../support/fake-clock.ts';

interface Listing {
  readonly mark?: string;
  readonly text: string;
}

const pool = { name: 'fast', uid: 'u1', source: 'tank' };
const succeed = (): Promise<void> => Promise.resolve();
const append = (listing: Listing): Listing => ({ ...listing, text: `${listing.text} changed` });

function open() {
  const clock = new FakeClock();
  const listings = new PoolListingCache<Listing>(clock);
  let count = 0;
  const list = (): Promise<Listing> => Promise.resolve({ mark: pool.uid, text: `listing ${(count += 1)}` });
  const read = async (freshness: ListingFreshness = 'recent', of = pool): Promise<string> =>
    (await listings.read(of, freshness, list)).text;
  return { clock, listings, read };
}

describe('hostagent/storage/block/pool-listing-cache', () => {
  it('answers with the last listing and the changes since, until that listing expires', async () => {
    const { clock, listings, read } = open();
    await read();
    await clock.advance(listingCacheTtlMs - 1);
    await listings.change(pool, succeed, append);
    assert.equal(await read(), 'listing 1 changed');
    await clock.advance(1);
    assert.equal(await read(), 'listing 2');
  });

  it('bypasses the cached listing if current data or another pool is requested', async () => {
    const { read } = open();
    const answers = [await read(), await read('current'), await read('recent', { ...pool, uid: 'u2' })];
    assert.deepEqual([...answers, await read()], ['listing 1', 'listing 2', 'listing 3', 'listing 2']);
  });

  it('invalidates the cached listing after a change that failed, or whose effect is unknown', async () => {
    const { listings, read } = open();
    await read();
    await assert.rejects(listings.change(pool, () => Promise.reject(new Error('killed')), append));
    assert.equal(await read(), 'listing 2');
    await listings.change(pool, succeed);
    assert.equal(await read(), 'listing 3');
  });

  it('does not cache a listing that was read during a change', async () => {
    const { listings, read } = open();
    await listings.change(pool, read, append);
    assert.equal(await read(), 'listing 2');
  });

  it('does not cache a listing if a change ran while it was being read', async () => {
    const { listings, read } = open();
    await listings.read(pool, 'recent', async () => {
      await listings.change(pool, succeed, append);
      return { mark: pool.uid, text: 'overlapping' };
    });
    assert.equal(await read(), 'listing 1');
  });

  it('forgets a pool that is missing', async () => {
    const { listings, read } = open();
    await read();
    await listings.read(pool, 'current', () => Promise.resolve({ text: 'missing' }));
    assert.equal(await read(), 'listing 2');
  });
});
