import { useCephCluster } from '../../support/ceph/ceph-cluster.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { useNfsCluster } from '../../support/nfs/nfs-cluster.ts';
import { applyImage } from '../../support/workloads/instances.ts';
import { importMachineImage } from '../../support/workloads/machines.ts';
import { checkWriteOrder } from '../../support/workloads/write-order.ts';

describe('long: a capture keeps the order of writes across two disks', function () {
  this.timeout(600_000);

  describe('on NFS', () => {
    const cluster = useNfsCluster(['nas'], { name: 'ordnfs', members: 1, prepare: applyImage });
    it('preserves the write order across two disks of a container', () =>
      checkWriteOrder((words) => runMuster(cluster(), words), {
        name: 'web',
        init: 'busybox',
        rootPool: 'nas',
        volumePool: 'nas',
      }));
  });

  describe('on Ceph', () => {
    const cluster = useCephCluster(
      { rbd: 'ceph', cephfs: 'cephfs' },
      { name: 'ordceph', members: 1, prepare: applyImage },
    );
    for (const pool of ['rbd', 'cephfs'])
      it(`preserves the write order across the disks of a container with a volume on ${pool}`, () =>
        checkWriteOrder((words) => runMuster(cluster(), words), {
          name: pool,
          init: 'busybox',
          rootPool: 'rbd',
          volumePool: pool,
        }));
  });

  describe('in a dir pool', () => {
    const cluster = useTestCluster({ name: 'ordvm', members: 1, prepare: importMachineImage });
    it('preserves the write order across two disks of a VM', () =>
      checkWriteOrder((words) => runMuster(cluster(), words), {
        name: 'vm',
        init: '--vm -c limits.memory=256MiB guest',
        rootPool: 'local',
        volumePool: 'local',
      }));
  });
});
