import assert from 'node:assert/strict';
import { createEventExpiry } from '../../../../src/apiserver/builtin-controllers/event.ts';
import type { ControllerContext } from '../../../../src/apiserver/builtin-controllers/controller-context.ts';
import { FakeClock } from '../../../support/fake-clock.ts';
import { type InMemoryStore, createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';

const allEvents = '/registry/core/events/';
const prefix = `${allEvents}default/`;
const limits = { keptMs: 60_000, maxCount: 3 };
const { signal } = new AbortController();

describe('apiserver/builtin-controllers/event', () => {
  let store: InMemoryStore;
  const clock = new FakeClock();

  beforeEach(() => {
    store = createInMemoryStore();
  });
  afterEach(() => {
    store.close();
  });

  async function report(...names: readonly string[]): Promise<void> {
    await recordIn(prefix, names);
  }
  async function recordIn(prefix: string, names: readonly string[]): Promise<void> {
    for (const name of names) {
      const event = { metadata: { name, creationTimestamp: new Date(clock.now()).toISOString() } };
      const put = { kind: 'put', key: prefix + name, value: Buffer.from(JSON.stringify(event)) } as const;
      await store.commit({ conditions: [], operations: [put] });
    }
  }
  function context(): ControllerContext {
    const used: Pick<ControllerContext, 'clock' | 'signal' | 'store' | 'term'> = {
      store,
      clock,
      signal,
      term: 1,
    };
    return used as ControllerContext; // -- the chore asks for nothing else
  }
  async function expire(): Promise<string[]> {
    const expiry = createEventExpiry(store, limits);
    await expiry.expireEvents(context());
    expiry.close();
    return store.range(prefix).entries.map(({ key }) => key.slice(prefix.length));
  }

  it('keeps Events up to the limit', async () => {
    await report('a', 'b', 'c');
    assert.deepEqual(await expire(), ['a', 'b', 'c']);
  });

  it('deletes the oldest Events above the limit', async () => {
    await report('z', 'y', 'b', 'a', 'z');
    assert.deepEqual(await expire(), ['a', 'b', 'z']);
  });

  it('does not let a noisy namespace evict the Events of others', async () => {
    await report('first');
    await recordIn(`${allEvents}loud/`, ['a', 'b', 'c', 'd']);
    assert.deepEqual(await expire(), ['first']);
    assert.equal(store.range(`${allEvents}loud/`).entries.length, 2);
  });

  it('tracks Events that are recorded after it has started', async () => {
    const expiry = createEventExpiry(store, limits);
    await report('d', 'c', 'b', 'd', 'a');
    await expiry.expireEvents(context());
    expiry.close();
    assert.deepEqual(await expire(), ['a', 'b', 'd']);
  });

  it('deletes Events that have not been repeated for long', async () => {
    await report('old');
    await clock.advance(limits.keptMs + 1);
    await report('new');
    assert.deepEqual(await expire(), ['new']);
  });
});
