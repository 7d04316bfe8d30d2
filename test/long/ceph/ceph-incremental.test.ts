import { useCephHosts } from '../../support/ceph/ceph-hosts.ts';
import { describeIncremental } from '../../support/contracts/incremental-contract.ts';

describe('long: change tracking on RBD', () => {
  const { describePool } = useCephHosts('ceph');
  const from = describePool('from');
  const to = describePool('to');

  describe('with two pools', () => {
    before(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'createPool' }))));
    after(() => Promise.all([from(), to('m2')].map((end) => end.apply({ action: 'closePool' }))));
    describeIncremental('ceph', from, () => to('m2'));
  });
});
