import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { withInstances } from '../support/fields/subjects.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('slow: each field that acts on members and their instances', function () {
  this.timeout(clusterTimeoutMs);
  // Without the trash, because a disk in it keeps its member from becoming a witness or leaving.
  const cluster = useTestCluster({
    name: 'fieldsi',
    members: 3,
    hasTrash: false,
    prepare: applyImage,
  });
  for (const { register } of withInstances) register(() => [cluster()]);
});
