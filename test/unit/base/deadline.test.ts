import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { createDeadline, renewDeadlinePerChunk } from '../../../src/base/deadline.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('base: a deadline on a stream', () => {
  it('outlasts its timeout while chunks arrive, and expires once they stop', async () => {
    const clock = new FakeClock();
    using deadline = createDeadline(clock, 1_000, 'reading');
    for await (const ms of renewDeadlinePerChunk<number>(deadline, Readable.from([900, 900, 900])))
      await clock.advance(ms);
    assert.equal(deadline.signal.aborted, false);
    await clock.advance(100);
    assert.equal(deadline.signal.aborted, true);
  });

  it('starts no timer if it is renewed after its disposal', async () => {
    const clock = new FakeClock();
    const deadline = createDeadline(clock, 1_000, 'reading');
    deadline[Symbol.dispose]();
    deadline.renew();
    await clock.advance(2_000);
    assert.equal(deadline.signal.aborted, false);
  });
});
