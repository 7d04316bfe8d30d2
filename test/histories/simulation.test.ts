import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { loadActions } from './history/action.ts';
import { describeFailure } from './history/describe-failure.ts';
import { parseHistory } from './history/parse-history.ts';
import { Coverage } from './record/coverage.ts';
import { simulate } from './sim/simulate.ts';
import type { SimVerdict } from './sim/simulation.ts';

// More fixed seeds would only repeat themselves; `npm run test:explore` takes new ones.
const seeds = [2000, 2004];
const actions = await loadActions();
// Any change to the product shifts what a seed reaches, so `tour.json` goes through the rare phases on purpose.
const regressions = globSync(path.join(import.meta.dirname, '{tour,regressions/*}.json')).toSorted();
const saved = regressions.map((file) => parseHistory(readFileSync(file, 'utf8'), actions));

describe('histories: a simulated cluster keeps the guarantees', function () {
  // One hook runs all histories, which takes longer than the default of "npm run test:one".
  this.timeout(1_200_000);
  let verdicts: readonly SimVerdict[] = [];
  before(async () => {
    verdicts = await Array.fromAsync(simulate({ histories: [...saved, ...seeds] }));
  });

  for (const [index, name] of [
    ...regressions.map((file) => path.basename(file, '.json')),
    ...seeds.map((seed) => `seed ${seed}`),
  ].entries())
    it(name, () => {
      const verdict = verdicts[index] ?? assert.fail('it has not run');
      assert(verdict.violations.length === 0, describeFailure(verdict));
    });

  it('reaches every named phase and pair of actions', () => {
    const coverage = new Coverage();
    for (const { reached } of verdicts) coverage.add(reached);
    assert.deepEqual(coverage.listMissing(), []);
  });

  it('gives the same trace for the same seed, in another process and without the histories before it', async () => {
    const [again] = await Array.fromAsync(simulate({ histories: seeds.slice(-1) }));
    assert.equal(again?.trace, verdicts.at(-1)?.trace);
    assert.equal(new Set(verdicts.map(({ trace }) => trace)).size, verdicts.length);
  });
});
