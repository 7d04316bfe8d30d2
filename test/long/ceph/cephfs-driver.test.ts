import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProcessesOf, sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import { useCephHosts } from '../../support/ceph/ceph-hosts.ts';
import { describeCapsInDirectory } from '../../support/ceph/ceph-users.ts';
import { testFileSystem } from '../../support/ceph/ceph.ts';
import { describePowerCuts } from '../../support/contracts/power-cut-contract.ts';
import { describeStorageDriver } from '../../support/contracts/storage-driver-contract.ts';

const { signal } = new AbortController();
const name = 'volume_default_data_1';

describe('long: the driver cephfs', () => {
  const { describeCut, describePool, open } = useCephHosts('cephfs');

  describeStorageDriver('cephfs', describePool('contract'));
  describePowerCuts('cephfs', describeCut);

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

    it("leaves another member's incomplete volume alone until it is deleted", async () => {
      const other = 'volume_default_other_1';
      await mkdir(join(await on('m1').find(name), '..', '..', `.new-${other}`));
      await on('m2').apply({ action: 'removeLeftovers' });
      assert.deepEqual((await on('m2').observe()).inTransfer, [other]);
      await on('m2').apply({ action: 'deleteVolume', name: other });
      assert.equal((await on('m1').observe()).inTransfer, undefined);
    });

    it('refuses a directory that is not empty', async () => {
      const taken = describePool('taken', { cephfs: { path: `/both/instances/${name}` } })();
      await assert.rejects(taken.apply({ action: 'createPool' }), /not empty/);
      await taken.apply({ action: 'deletePool' });
    });

    it('imports, restores, copies and deletes a directory named .snap as any other', async () => {
      const { test } = on();
      const path = join(test.dataDir, 'odd.tar');
      const pack =
        'cd "$0"; mkdir -p odd/rootfs/.snap/mine; printf kept >odd/rootfs/.snap/mine/letter; tar -C odd -cf "$1" rootfs';
      test.run('sh', '-ec', pack, test.dataDir, path);
      const volume = 'volume_default_odd_1';
      const twin = 'volume_default_twin_1';
      const from = {
        kind: 'image',
        digest: 'sha256:0',
        image: { path, compression: 'none', isData: true },
      } as const;
      await on('m1').apply(
        { action: 'createVolume', volume: { name: volume, from, isShared: true } },
        { action: 'createSnapshot', volume, snapshot: 'first' },
      );
      await on('m2').apply(
        { action: 'restoreSnapshot', volume, snapshot: 'first' },
        { action: 'createVolume', volume: { name: twin, from: { kind: 'volume', volume }, isShared: true } },
      );
      assert.equal(await readFile(join(await on().find(twin), '.snap/mine/letter'), 'utf8'), 'kept');
      await on().apply({ action: 'deleteVolume', name: volume }, { action: 'deleteVolume', name: twin });
      assert.deepEqual(await readdir(join(await on().find(name), '../..')), [name]);
    });

    it('keeps the files of a volume whose restore fails halfway, also the second time', async () => {
      const restore = { action: 'restoreSnapshot', volume: name, snapshot: 'first' } as const;
      const directory = join(await on().find(name), '..');
      await on().apply({ ...restore, action: 'createSnapshot' });
      await writeFile(join(directory, 'rootfs/letter'), 'newer');
      // The shell is killed when it is about to put the files of the draft in place.
      const trap = 'mv() { case $3 in */.new-*/rootfs) kill -KILL $$ ;; esac; command mv "$@"; }\n';
      const driver = await on().openDriver({
        run(command, until) {
          const args = command.args.map((word) => (word.includes('mv -T') ? trap + word : word));
          return open().commands.run({ ...command, args }, until);
        },
      });
      for (const time of ['first', 'second']) {
        await assert.rejects(driver.apply(on().pool, restore, signal), /SIGKILL/);
        assert.equal(await readFile(join(directory, 'former/letter'), 'utf8'), 'newer', time);
      }
      await on().apply(restore);
      assert.deepEqual(
        [await readdir(directory), await readFile(join(directory, 'rootfs/letter'), 'utf8')],
        [['rootfs'], 'of m1'],
      );
    });

    it("needs no permissions outside the pool's directory", async () => {
      await mkdir(join(await on().find(name), '../../../../granted'));
      await open().ceph.addUser('narrow', describeCapsInDirectory(testFileSystem, '/granted'));
      const at = (path: string) => describePool('narrow', { cephfs: { user: 'narrow', path } })();
      await assert.rejects(at('/narrow').apply({ action: 'createPool' }), /not permitted|denied/);
      await at('/granted/narrow').apply(
        { action: 'createPool' },
        { action: 'createVolume', volume: { name, from: { kind: 'nothing' }, isShared: true } },
        { action: 'limitVolume', name, sizeBytes: 4096 },
        { action: 'createSnapshot', volume: name, snapshot: 'first' },
        { action: 'restoreSnapshot', volume: name, snapshot: 'first' },
        { action: 'deleteVolume', name },
        { action: 'deletePool' },
      );
    });

    it('reports the pool as missing when its client has died, and remounts it', async () => {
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
