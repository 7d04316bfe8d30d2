import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { prepareDisruptions, runPairs } from '../support/disruptions/pairs.ts';

// `test/long/moves/disruption-pairs.test.ts` has every pair.
describe('smoke: two disruptions of one instance', function () {
  this.timeout(3 * clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'smpairs', members: 3, prepare: prepareDisruptions });

  it('runs the disruptions sequentially, or refuses the second and names the one in progress', () =>
    runPairs(cluster(), [
      ['move', 'Copying', 'rebuild'],
      ['move', 'Stopping', 'overwrite'],
      ['restore', 'started', 'move'],
      ['rename', 'promised', 'rebuild'],
      ['transfer', 'held', 'restore'],
    ]));

  it('keeps the volume of a replica that is replaced during an evacuation, or just before it', () =>
    runPairs(cluster(), [
      ['evacuation', 'Copying', 'replacing rollout'],
      ['replacing rollout', 'deleting', 'evacuation'],
    ]));
});
