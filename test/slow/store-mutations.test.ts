import assert from 'node:assert/strict';

import { report, seed, useFaultCluster } from '../proof/cluster/use-fault-cluster.ts';
import { findMutation, type Broken } from '../proof/mutations/find-mutation.ts';
import { isFound, mutations, type Mutation } from '../proof/mutations/mutation.ts';
import type { Violation } from '../proof/watch/stream.ts';

// Together where each has checks of its own: every start of all members costs seconds. The long run has them one by one.
const together = [
  ['compare-and-set compares nothing', 'a write may carry any term'],
  ['the read barrier waits for nothing'],
];

const runsMax = 4;

describe('slow: the checks of test/proof, on a store that is broken on purpose', function () {
  this.timeout(240_000);
  const broken: Broken = { mutation: undefined };
  const get = useFaultCluster({
    name: 'mutant',
    memberCount: 3,
    mutation: () => broken.mutation,
  });

  for (const names of together) {
    it(`finds that ${names.join(', and that ')}`, async () => {
      const all = names.map(findByName);
      const found = new Set<Violation['check']>();
      const listMissed = () => all.filter((mutation) => !isFound(mutation, found)).map(({ name }) => name);
      // Whom a fault hits, and whether a client reads there just then, is chance.
      for (let run = 0; run < runsMax && listMissed().length > 0; run += 1) {
        const violations = await findMutation(get(), broken, combine(all), { seed: seed + run, report });
        for (const { check } of violations) found.add(check);
      }
      assert.deepEqual(listMissed(), [], `found: ${[...found].join(', ') || 'nothing'}`);
    });
  }
});

function findByName(wanted: string): Mutation {
  const mutation = mutations.find(({ name }) => name === wanted);
  assert(mutation !== undefined, `there is no mutation "${wanted}"`);
  return mutation;
}

function combine(all: readonly Mutation[]): Mutation {
  return {
    name: all.map(({ name }) => name).join(', '),
    edits: all.flatMap(({ edits }) => edits),
    faults: all.flatMap(({ faults }) => faults),
    checks: all.flatMap(({ checks }) => checks),
  };
}
