import assert from 'node:assert/strict';

import { findRemovalRule } from '../../src/api/removal/find-removal-rule.ts';
import { createRandom } from '../proof/random.ts';
import { undeclarableKinds } from '../support/workloads/site-manifests.ts';
import { storedKinds, useReverts } from '../support/workloads/use-reverts.ts';

const seeds = [1, 2, 3, 4];

describe('slow: a revert undoes a prune', function () {
  this.timeout(90_000);
  this.bail(true); // each case continues from the previous one
  const { scene, listOfKinds, removeAndRevert } = useReverts();

  // The kinds whose objects all stay share one commit, because none of them can affect the fate of another.
  const declarable = storedKinds.filter(({ kind }) => !undeclarableKinds.includes(kind));
  const groups = Map.groupBy(declarable, (type) =>
    ['data', 'request'].includes(findRemovalRule(type)?.holds ?? '') ? 'data' : type.kind,
  );
  for (const kinds of groups.values().map((types) => types.map(({ kind }) => kind)))
    it(`for the kind ${kinds.join(', ')}`, async () => {
      const removed = listOfKinds(kinds);
      assert.deepEqual(
        await removeAndRevert(removed),
        removed.map(({ fate }) => fate),
      );
    });

  for (const seed of seeds)
    it(`for the random subset ${seed}`, async () => {
      const random = createRandom(seed);
      await removeAndRevert(scene().all.filter(() => random.next() < seed / (seeds.length + 1)));
    });
});
