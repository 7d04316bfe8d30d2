import assert from 'node:assert/strict';

import { describeFailure } from '../histories/history/describe-failure.ts';
import { simulate } from '../histories/sim/simulate.ts';

// test/histories/simulation.test.ts has other seeds, and the histories that once failed.
const seed = 2001;

describe('simulated: a history of user actions and faults', () => {
  it(`keeps the guarantees with seed ${seed}`, async () => {
    const [verdict] = await Array.fromAsync(simulate({ histories: [seed] }));
    assert(verdict !== undefined, 'the history has not run');
    assert(verdict.violations.length === 0, describeFailure(verdict));
  });
});
