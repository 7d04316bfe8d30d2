import assert from 'node:assert/strict';

import { report, seed, useFaultCluster } from './cluster/use-fault-cluster.ts';
import { findFault } from './faults/catalog.ts';
import { createRandom } from './random.ts';
import { explainResult, findShortcomings } from './run/explain-result.ts';
import { runFaults } from './run/run-faults.ts';

// What happens most, and one of the others. The long run (npm run test:faults) has them all. A power cut includes a kill.
const faults = ['leader-alone', 'pause', 'transfer', 'power-cut', 'power-cut-all', 'delay'];
const others = [
  'kill',
  'one-way',
  'disk-slow',
  'clock-jump',
  'stall',
  'kill-database',
  'bridge',
  'packet-loss',
];

describe('consensus: members under faults', function () {
  this.timeout(360_000);
  const get = useFaultCluster({ name: 'proof', memberCount: 3 });

  it(`keeps every consistency guarantee (seed ${seed})`, async () => {
    const random = createRandom(seed);
    const result = await runFaults({
      cluster: get(),
      random,
      faults: random.shuffle([...faults, random.pick(others)].map(findFault)),
      durationMs: 0,
      report,
      calmMs: [300, 800],
      clientsPerMember: 2,
    });
    const shortcomings = findShortcomings(result);
    if (shortcomings.length > 0) console.log(explainResult(result, seed));
    assert.deepEqual(shortcomings, []);
  });
});
