import { useCephHosts } from '../../support/ceph/ceph-hosts.ts';
import { describeBlockDriver } from '../../support/contracts/block-driver-contract.ts';
import { describePowerCuts } from '../../support/contracts/power-cut-contract.ts';
import { describeRawDisk } from '../../support/contracts/raw-disk-contract.ts';
import { describeStorageDriver } from '../../support/contracts/storage-driver-contract.ts';
import { describeTransfer } from '../../support/contracts/transfer-contract.ts';
import { describeWholeDisk } from '../../support/contracts/whole-disk-contract.ts';

describe('long: the driver ceph', () => {
  const { describeCut, describePool } = useCephHosts('ceph');

  describeStorageDriver('ceph', describePool('contract'));
  describePowerCuts('ceph', describeCut);

  describe('with two pools', () => {
    const from = describePool('from');
    const to = describePool('to');
    before(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'createPool' }))));
    after(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'closePool' }))));
    describeBlockDriver('ceph', from);
    describe('with an additional dir pool', () => {
      const files = () => {
        const { host, test } = from();
        return {
          driver: host.storage.dir,
          pool: { name: 'files', uid: 'files', source: `${test.dataDir}/files` },
        };
      };
      before(() =>
        files().driver.apply(files().pool, { action: 'createPool' }, new AbortController().signal),
      );
      describeRawDisk('ceph', from, files);
    });
    describeTransfer('ceph to ceph', from, () => to('m2'));
    describeWholeDisk('ceph', from, () => to('m2'));
  });
});
