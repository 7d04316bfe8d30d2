import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { onThreeMembers } from '../support/fields/subjects.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('slow: each field on three members', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'fields', members: 3, prepare: applyImage });
  for (const { register } of onThreeMembers) register(() => [cluster()]);
});
