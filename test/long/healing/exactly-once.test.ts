import assert from 'node:assert/strict';

import { runSeeds } from '../../proof/exactly-once/run-seeds.ts';

describe('long: no instance runs twice, in simulation', function () {
  this.timeout(30 * 60_000);

  it('never runs an instance twice over 3,000 seeds, and ends with all running', async () => {
    const { overlaps, down, healed, moved } = await runSeeds(3_000);
    assert.deepEqual({ overlaps, down }, { overlaps: [], down: [] });
    console.log(`      ${healed} instances were healed, ${moved} moved`);
  });
});
