import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';

import { runByWeight } from '../../../../scripts/test/run-by-weight.ts';

/** Ends the items in the order of their starts, and returns which ones ran together before each end. */
async function trace(weights: readonly number[], lanes: number) {
  const running = new Map<number, () => void>();
  const done = runByWeight(
    weights,
    (weight) => weight,
    { weight: 100, lanes },
    (item) => new Promise((resolve) => running.set(item, resolve)),
  );
  const steps = [];
  for (const [item, end] of running) {
    steps.push([...running.keys()]);
    running.delete(item);
    end();
    await setImmediate();
  }
  await done;
  return steps;
}

describe('scripts/test/run-by-weight', () => {
  for (const { name, weights, lanes = 9, want } of [
    {
      name: 'fills the capacity with the first items that fit',
      weights: [70, 60, 30],
      want: [[70, 30], [30, 60], [60]],
    },
    { name: 'runs an item that exceeds the capacity alone', weights: [150, 10], want: [[150], [10]] },
    { name: 'keeps to the number of lanes', weights: [1, 2, 3], lanes: 2, want: [[1, 2], [2, 3], [3]] },
  ])
    it(name, async () => assert.deepEqual(await trace(weights, lanes), want));
});
