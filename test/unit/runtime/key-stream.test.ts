import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Informer, InformerChange } from '../../../src/runtime/informer.ts';
import {
  listKeysWhere,
  debouncedKeys,
  mergeKeys,
  ownKeys,
  periodicKeys,
  relatedKeys,
  type KeyStream,
} from '../../../src/runtime/key-stream.ts';
import { FakeClock } from '../../support/fake-clock.ts';

function buildObject(name: string): KubernetesObject {
  return { apiVersion: 'test/v1', kind: 'Thing', metadata: { name, namespace: 'n' } };
}

function buildInformer(...names: string[]) {
  const subscribers = new Set<(change: InformerChange<KubernetesObject>) => void>();
  const informer: Informer<KubernetesObject> = {
    start: () => undefined,
    synced: Promise.resolve(),
    get: () => undefined,
    list: () => names.map(buildObject),
    subscribe(changed) {
      subscribers.add(changed);
      return () => subscribers.delete(changed);
    },
  };
  const change = (name: string): void => {
    for (const subscriber of subscribers) subscriber({ key: `n/${name}`, after: buildObject(name) });
  };
  return { informer, change, subscribers };
}

function collect(stream: KeyStream) {
  const keys: string[] = [];
  const stop = new AbortController();
  stream.feed({ add: (key) => keys.push(key) }, stop.signal);
  return { keys, stop };
}

describe('runtime/key-stream', () => {
  it("emits the keys of an informer's cached objects, then of changed objects, until the signal aborts", () => {
    const { informer, change, subscribers } = buildInformer('a', 'b');
    const { keys, stop } = collect(ownKeys(informer));
    change('c');
    stop.abort();
    change('d');
    assert.deepEqual([keys, subscribers.size], [['n/a', 'n/b', 'n/c'], 0]);
  });

  it('merges the related keys of a burst', async () => {
    const clock = new FakeClock();
    const { informer, change } = buildInformer();
    const stream = relatedKeys(informer, ({ key }) => [key, 'all'], { quietMs: 50, clock });
    const { keys } = collect(stream);
    change('a');
    change('b');
    await clock.advance(40);
    change('a');
    assert.deepEqual(keys, []);
    await clock.advance(20);
    assert.deepEqual(keys, ['n/a', 'all', 'n/b']);
    change('c');
    await clock.advance(50);
    assert.deepEqual(keys.slice(3), ['n/c', 'all']);
  });

  it('computes the keys once per burst of relevant changes, at the end of the burst', async () => {
    const clock = new FakeClock();
    const { informer, change } = buildInformer();
    const waiting = ['n/x'];
    const looks: string[][] = [];
    const look = (): string[] => {
      looks.push([...waiting]);
      return waiting;
    };
    const stream = debouncedKeys(informer, ({ key }) => key !== 'n/other', look, { quietMs: 50, clock });
    const { keys } = collect(stream);
    for (const name of ['a', 'b', 'c']) change(name);
    waiting.push('n/y');
    assert.deepEqual([keys, looks], [[], []]);
    await clock.advance(50);
    assert.deepEqual([keys, looks], [['n/x', 'n/y'], [['n/x', 'n/y']]]);
    change('other');
    await clock.advance(50);
    assert.equal(looks.length, 1);
    change('d');
    await clock.advance(50);
    assert.equal(looks.length, 2);
  });

  it('emits periodic keys, and merges key streams', async () => {
    const clock = new FakeClock();
    const { informer } = buildInformer('a');
    const { keys, stop } = collect(
      mergeKeys(
        ownKeys(informer),
        periodicKeys(() => ['x'], 100, clock),
      ),
    );
    await clock.advance(250);
    stop.abort();
    await clock.advance(250);
    assert.deepEqual(keys, ['n/a', 'x', 'x']);
  });

  it('goes on after a key function has thrown', async () => {
    const { informer, change } = buildInformer('bad', 'good');
    const clock = new FakeClock();
    const check = (key: string): boolean => key.endsWith('good') || assert.fail(key);
    let calls = 0;
    const failOnce = () => ((calls += 1) === 1 ? assert.fail('once') : ['again']);
    const related = collect(relatedKeys(informer, ({ key }) => (check(key) ? [key] : [])));
    const periodic = collect(periodicKeys(failOnce, 1_000, clock));
    change('bad');
    change('good');
    await clock.advance(2_000);
    assert.deepEqual([related.keys, periodic.keys], [['n/good'], ['again']]);
  });

  it('wakes an object that cannot be tested, and those after it', () => {
    const { informer } = buildInformer('bad', 'other', 'good');
    const keys = listKeysWhere(informer, ({ metadata: { name } }) =>
      name === 'bad' ? assert.fail(name) : name === 'good',
    );
    assert.deepEqual(keys, ['n/bad', 'n/good']);
  });
});
