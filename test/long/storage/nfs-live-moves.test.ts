import { testSharedLiveMoves } from '../../support/contracts/shared-live-moves.ts';
import { useNfsCluster } from '../../support/nfs/nfs-cluster.ts';
import { bootMs } from '../../support/workloads/machines.ts';

describe('long: a VM on NFS', function () {
  this.timeout(2 * bootMs);
  testSharedLiveMoves(useNfsCluster(['shared'], { name: 'nfslive', members: 3 }));
});
