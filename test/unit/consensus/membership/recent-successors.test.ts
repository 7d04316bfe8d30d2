import assert from 'node:assert/strict';

import { RecentSuccessors } from '../../../../src/consensus/membership/recent-successors.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('consensus/membership/recent-successors', () => {
  it('holds a member twice as long after each repetition, for at most ten minutes, and starts over after a pause', async () => {
    const clock = new FakeClock();
    const recent = new RecentSuccessors(clock);
    async function assertHeldFor(seconds: number): Promise<void> {
      recent.add('b');
      await clock.advance(seconds * 1_000 - 1);
      assert.deepEqual([recent.has('b'), recent.has('c')], [true, false]);
      await clock.advance(1);
      assert.equal(recent.has('b'), false);
    }
    for (const seconds of [10, 20, 40, 80, 160, 320, 600, 600]) await assertHeldFor(seconds);
    await clock.advance(30_000);
    await assertHeldFor(10);
  });
});
