import { useTestCluster } from '../../support/cluster.ts';
import { allPairs, names, prepareDisruptions, runPairs } from '../../support/disruptions/pairs.ts';

describe('long: every pair of disruptions, in every phase of the first', function () {
  this.timeout(20 * 60_000);
  const cluster = useTestCluster({ name: 'pairs', members: 3, prepare: prepareDisruptions });

  for (const name of names) {
    const own = allPairs.filter(([first]) => first === name);
    it(`keeps exactly one instance and its data when any other disruption occurs during ${name}`, () =>
      runPairs(
        cluster(),
        own.filter(([, , second]) => second !== 'evacuation'),
      ));
    if (name !== 'evacuation')
      it(`keeps one instance and its data with an evacuation during ${name}`, () =>
        runPairs(
          cluster(),
          own.filter(([, , second]) => second === 'evacuation'),
        ));
  }
});
