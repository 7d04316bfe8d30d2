import { ownFeatureLevels } from '../../src/api/cluster/feature-level.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { upgraded } from '../support/fields/cluster-outage.ts';
import { onFiveMembers } from '../support/fields/subjects.ts';
import { applyImage } from '../support/workloads/instances.ts';

const previousRelease = {
  environment: { MUSTER_ARTIFICIAL_FEATURE_LEVEL: `${ownFeatureLevels.newest - 1}` },
};

describe('slow: each field that needs five members', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({
    name: 'fields5',
    members: 5,
    runtime: ({ name }) => (upgraded.has(name) ? undefined : previousRelease),
    prepare: applyImage,
  });
  for (const { register } of onFiveMembers) register(() => [cluster()]);
});
