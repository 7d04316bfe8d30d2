import { useCephCluster } from '../../support/ceph/ceph-cluster.ts';
import { testSharedLiveMoves } from '../../support/contracts/shared-live-moves.ts';
import { bootMs } from '../../support/workloads/machines.ts';

describe('long: a VM on Ceph RBD', function () {
  this.timeout(2 * bootMs);
  testSharedLiveMoves(useCephCluster({ shared: 'ceph' }, { name: 'cephlive', members: 3 }));
});
