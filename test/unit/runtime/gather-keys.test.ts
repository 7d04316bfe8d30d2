import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { debouncedOwnKeys } from '../../../src/runtime/debounced-own-keys.ts';
import type { Informer, InformerChange } from '../../../src/runtime/informer.ts';
import { FakeClock } from '../../support/fake-clock.ts';

function start() {
  const clock = new FakeClock();
  const objects = new Map<string, KubernetesObject>();
  let notify: ((change: InformerChange<KubernetesObject>) => void) | undefined;
  const informer: Informer<KubernetesObject> = {
    synced: Promise.resolve(),
    start: () => undefined,
    get: (key) => objects.get(key),
    list: () => [...objects.values()],
    subscribe(changed) {
      notify = changed;
      return () => (notify = undefined);
    },
  };
  const passed: string[] = [];
  const stop = new AbortController();
  debouncedOwnKeys(informer, clock).feed({ add: (key) => passed.push(key) }, stop.signal);
  const write = (key: string, step = 1, more = {}): void => {
    const [namespace = '', name = ''] = key.split('/');
    const before = objects.get(key);
    const generation = (before?.metadata.generation ?? 0) + step;
    const after = {
      apiVersion: 'v1',
      kind: 'X',
      metadata: { namespace, name, uid: key, generation, ...more },
    };
    objects.set(key, after);
    notify?.(before === undefined ? { key, after } : { key, before, after });
  };
  const send = async (keys: readonly string[], everyMs: number): Promise<void> => {
    for (const key of keys) {
      write(key);
      await clock.advance(everyMs);
    }
  };
  return { clock, passed, send, write, stop };
}

const keysOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `a/${index}`);
const repeated = (count: number): string[] => Array.from({ length: count }, () => 'a/x');

describe('runtime/debounced-own-keys', () => {
  it('emits the first creations of a burst immediately, and the rest in order when the burst ends', async () => {
    const { clock, passed, send } = start();
    await send(keysOf(100), 0);
    assert.deepEqual(passed, keysOf(16));
    await clock.advance(500);
    assert.deepEqual(passed, keysOf(100));
    await send(['a/next'], 0);
    assert.equal(passed.at(-1), 'a/next');
  });

  it('delays nothing for a client that writes ten times a second', async () => {
    const { passed, send } = start();
    await send([...keysOf(100), ...repeated(100)], 100);
    assert.equal(passed.length, 200);
  });

  it('holds no creation for longer than five seconds, however long the burst is', async () => {
    const { passed, send } = start();
    await send(keysOf(1_050), 10);
    assert.deepEqual(passed, keysOf(1_000));
  });

  it('delays neither another namespace, nor a deletion in the same one', async () => {
    const { passed, send, write } = start();
    await send([...keysOf(50), 'b/other'], 0);
    write('a/40', 1, { deletionTimestamp: '2026-01-01T00:00:00Z' });
    assert.deepEqual(passed.slice(16), ['b/other', 'a/40']);
  });

  it('passes a stream of changes of one object every five seconds, and once after the last', async () => {
    const { clock, passed, send } = start();
    await send(repeated(100), 5);
    passed.length = 0;
    await send(repeated(2_000), 5);
    assert.equal(passed.length, 2);
    await clock.advance(500);
    assert.equal(passed.length, 3);
  });

  it('passes a status change at once, unless a spec change of the object is held', async () => {
    const { passed, send, write } = start();
    await send(['a/other', ...repeated(30)], 0);
    passed.length = 0;
    write('a/x', 0);
    write('a/other', 0);
    assert.deepEqual(passed, ['a/other']);
  });

  it('emits no key after it is stopped', async () => {
    const { clock, passed, send, stop } = start();
    await send(keysOf(20), 0);
    stop.abort();
    await clock.advance(1_000);
    assert.equal(passed.length, 16);
  });
});
