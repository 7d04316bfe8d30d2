import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { KeyedMutex } from '../../../src/base/keyed-mutex.ts';

describe('base/keyed-mutex', () => {
  it('admits no task early when a waiting one is aborted, and continues after a failure', async () => {
    const turns = new KeyedMutex();
    const { signal } = new AbortController();
    const done: string[] = [];
    const note = (key: string, name: string, until = signal) =>
      turns.take(key, until, () => Promise.resolve(done.push(name)));
    const slow = Promise.withResolvers<never>();
    const first = turns.take('a', signal, () => slow.promise);
    await assert.rejects(note('a', 'impatient', AbortSignal.abort()));
    const last = note('a', 'last');
    await note('b', 'other');
    await setImmediate();
    assert.deepEqual([done, turns.isTaken('a'), turns.isTaken('b')], [['other'], true, false]);
    slow.reject(new Error('failed'));
    await assert.rejects(first);
    await last;
    assert.deepEqual(done, ['other', 'last']);
  });
});
