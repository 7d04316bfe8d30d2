import assert from 'node:assert/strict';

import fc from 'fast-check';

import { loadActions } from '../../histories/history/action.ts';
import { generateHistory } from '../../histories/history/generate.ts';
import { parseHistory } from '../../histories/history/parse-history.ts';
import { shrink } from '../../histories/history/shrink.ts';
import { TimerQueue } from '../../histories/sim/timer-queue.ts';

const actions = await loadActions();
const fixed = { seed: 1, numRuns: 30 };

describe('histories: the generator', () => {
  it('gives the same history for a seed, and one that can be saved', () => {
    fc.assert(
      fc.property(fc.nat(), (seed) => {
        const text = JSON.stringify(generateHistory(actions, seed));
        assert.equal(
          JSON.stringify(parseHistory(text, actions)),
          JSON.stringify(generateHistory(actions, seed)),
        );
      }),
      fixed,
    );
  });

  it('uses every action', () => {
    const used = Array.from({ length: 100 }, (_, seed) => generateHistory(actions, seed).steps).flat();
    assert.deepEqual(new Set(used.map(({ action }) => action)), new Set(actions.keys()));
  });

  it('shrinks a history to the steps that its failure needs, at their former times', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.nat(),
        fc.uniqueArray(fc.nat(59), { minLength: 1, maxLength: 4 }),
        async (seed, picks) => {
          const history = parseHistory(JSON.stringify(generateHistory(actions, seed)), actions);
          const needed = history.steps.filter((_step, index) => picks.includes(index));
          const fails = ({ steps }: typeof history) =>
            Promise.resolve(needed.every((one) => steps.some(({ args }) => args === one.args)));
          const { steps } = await shrink(history, fails, () => true);
          const sum = (some: typeof steps): number => some.reduce((total, { afterMs }) => total + afterMs, 0);
          assert.deepEqual(
            [steps.length, sum(steps)],
            [needed.length, sum(history.steps.slice(0, Math.max(...picks) + 1))],
          );
        },
      ),
      fixed,
    );
  });

  it('fires timers by their time, and then in the order of their creation', () => {
    fc.assert(
      fc.property(fc.array(fc.record({ atMs: fc.nat(9), isCancelled: fc.boolean() })), (timers) => {
        const queue = new TimerQueue<object>();
        const cancels = timers.map((timer) => queue.add(timer.atMs, timer));
        for (const [index, { isCancelled }] of timers.entries()) if (isCancelled) cancels[index]?.();
        for (const timer of timers
          .filter(({ isCancelled }) => !isCancelled)
          .toSorted((a, b) => a.atMs - b.atMs))
          assert.equal(queue.take()?.value, timer);
        assert.equal(queue.take(), undefined);
      }),
      fixed,
    );
  });
});
