import { useCephHosts } from '../support/ceph/ceph-hosts.ts';
import { describeBlockDriver } from '../support/contracts/block-driver-contract.ts';
import { describeStorageDriver } from '../support/contracts/storage-driver-contract.ts';
import { describeTransfer } from '../support/contracts/transfer-contract.ts';
import { describeWholeDisk } from '../support/contracts/whole-disk-contract.ts';

describe('long: the driver ceph', () => {
  const { describePool } = useCephHosts('ceph');

  describeStorageDriver('ceph', describePool('contract'));

  describe('with two pools', () => {
    const [from, to] = [describePool('from'), describePool('to')];
    before(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'createPool' }))));
    after(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'closePool' }))));
    describeBlockDriver('ceph', from);
    describeTransfer('ceph to ceph', from, () => to('m2'));
    describeWholeDisk('ceph', from, () => to('m2'));
  });
});
