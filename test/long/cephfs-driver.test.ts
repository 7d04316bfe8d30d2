import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProcessesOf, sendSignal, waitUntilGone } from '../../scripts/lab/processes.ts';
import { useCephHosts } from '../support/ceph-hosts.ts';
import { describeStorageDriver } from '../support/storage-driver-contract.ts';

const name = 'volume_default_data_1';

describe('long: the driver cephfs', () => {
  const { describePool } = useCephHosts('cephfs');

  describeStorageDriver('cephfs', describePool('contract'));

  describe('on two members', () => {
    const on = describePool('both');

    before(async () => {
      await on('m1').apply(
        { action: 'createPool' },
        { action: 'createVolume', volume: { name, from: { kind: 'nothing' }, isShared: true } },
      );
      await writeFile(join(await on('m1').find(name), 'letter'), 'of m1', { flush: true });
      await on('m2').apply({ action: 'openPool' });
    });
    after(() => Promise.all([on('m1'), on('m2')].map((one) => one.apply({ action: 'closePool' }))));

    it('leaves alone what the other is making, until its volume is deleted', async () => {
      const other = 'volume_default_other_1';
      await mkdir(join(await on('m1').find(name), '..', '..', `.new-${other}`));
      await on('m2').apply({ action: 'removeLeftovers' });
      assert.deepEqual((await on('m2').observe()).inTransfer, [other]);
      await on('m2').apply({ action: 'deleteVolume', name: other });
      assert.equal((await on('m1').observe()).inTransfer, undefined);
    });

    it('refuses a folder that holds something', async () => {
      const taken = describePool('taken', { cephfs: { path: `/both/instances/${name}` } })();
      await assert.rejects(taken.apply({ action: 'createPool' }), /not empty/);
      await taken.apply({ action: 'deletePool' });
    });

    it('misses the pool when its client has died, and mounts it again', async () => {
      for (const client of await findProcessesOf(on('m2').host.places.pools)) {
        await sendSignal(client, 'SIGKILL');
        await waitUntilGone(client, 5_000);
      }
      assert.equal((await on('m2').observe()).exists, false);
      await on('m2').apply({ action: 'openPool' });
      assert.equal(await readFile(join(await on('m2').find(name), 'letter'), 'utf8'), 'of m1');
    });
  });
});
