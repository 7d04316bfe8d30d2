import assert from 'node:assert/strict';
import { Subject } from 'rxjs';
import { gatherKeys } from '../../../src/runtime/gather-keys.ts';
import { KeyStream } from '../../../src/runtime/key-stream.ts';
import { FakeClock } from '../../support/fake-clock.ts';

function start(isBusy: boolean) {
  const clock = new FakeClock();
  const source = new Subject<string>();
  const passed: string[] = [];
  const stop = new AbortController();
  gatherKeys(new KeyStream(source), { isBusy: () => isBusy, windowMs: 100, clock }).feed(
    { add: (key) => passed.push(key) },
    stop.signal,
  );
  const send = async (keys: readonly string[], everyMs: number): Promise<void> => {
    for (const key of keys) {
      source.next(key);
      await clock.advance(everyMs);
    }
  };
  return { clock, passed, send, stop };
}

describe('runtime/gather-keys', () => {
  it('delays nothing for a client that waits for each result', async () => {
    const { passed, send } = start(false);
    await send(['a', 'a', 'a'], 0);
    assert.deepEqual(passed, ['a', 'a', 'a']);
  });

  it('passes on 100 changes of one object in a second once per window', async () => {
    const { clock, passed, send } = start(true);
    await send(new Array<string>(100).fill('a'), 10);
    await clock.advance(100);
    assert.equal(passed.length, 11);
  });

  it('keeps the order of a burst, and passes on the next key after it at once', async () => {
    const { clock, passed, send } = start(true);
    await send(['a', 'b', 'c', 'b'], 0);
    assert.deepEqual(passed, ['a']);
    await clock.advance(200);
    await send(['d'], 0);
    assert.deepEqual(passed, ['a', 'b', 'c', 'd']);
  });

  it('passes on nothing after the stop', async () => {
    const { clock, passed, send, stop } = start(true);
    await send(['a', 'b'], 0);
    stop.abort();
    await clock.advance(200);
    assert.deepEqual(passed, ['a']);
  });
});
