import { clusterTimeoutMs } from '../support/cluster.ts';
import { useLinkedClusters } from '../support/clusters/linked-clusters.ts';
import { onLinkedClusters } from '../support/fields/subjects.ts';

describe('slow: each field on two linked clusters of one member', function () {
  this.timeout(clusterTimeoutMs);
  const open = useLinkedClusters({
    a: { name: 'fieldsa', members: 1 },
    b: { name: 'fieldsb', members: 1 },
  });
  for (const { register } of onLinkedClusters) register(() => [open().a, open().b]);
});
