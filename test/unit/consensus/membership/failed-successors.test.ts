import assert from 'node:assert/strict';

import { FailedSuccessors } from '../../../../src/consensus/membership/failed-successors.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('consensus/membership/failed-successors', () => {
  it('holds a member twice as long after each failure, for at most ten minutes, until it has taken over', async () => {
    const clock = new FakeClock();
    const failed = new FailedSuccessors(clock);
    async function assertHeldFor(seconds: number): Promise<void> {
      await assert.rejects(
        failed.attempt('b', () => Promise.reject(new Error('no election'))),
        /no election/,
      );
      await clock.advance(seconds * 1_000 - 1);
      assert.deepEqual([failed.has('b'), failed.has('c')], [true, false]);
      await clock.advance(1);
      assert.equal(failed.has('b'), false);
    }
    for (const seconds of [10, 20, 40, 80, 160, 320, 600, 600]) await assertHeldFor(seconds);
    await failed.attempt('b', () => Promise.resolve());
    await assertHeldFor(10);
  });
});
