import assert from 'node:assert/strict';

import { fuzz, harnesses } from './harnesses.ts';

describe('fuzz: the parsers of the C helpers', () => {
  for (const harness of harnesses) {
    it(`${harness.name} survives its seeds and their mutations`, async () => {
      const { fault, executions, edges } = await fuzz(harness);
      assert.equal(fault, undefined, fault);
      assert(executions >= harness.shortRuns);
      const missed = harness.reaches.filter((name) => !edges.has(name));
      assert.deepEqual(missed, []);
    });
  }
});
