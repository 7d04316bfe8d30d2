import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { useGuestMember } from '../support/guest/guest-member.ts';
import { installZfs } from '../support/guest/zfs-host.ts';
import { checkWriteOrder } from '../support/workloads/write-order.ts';

const guest = useGuestHost();
const { run } = guest;
before(() => installZfs(guest));
const { dataDir, muster, runWords } = useGuestMember(guest);

for (const [pool, words, root] of [
  ['thin', 'lvm', /^\/dev\/mapper\/muster_\S+ \/ ext4/m],
  ['datasets', 'zfs', /^muster-datasets\/\S+ \/ zfs/m],
  ['zvols', 'zfs volume.zfs.block_mode=true volume.size=1GiB', /^\/dev\/zd\d+ \/ ext4/m],
] as const) {
  describe(`a member with a pool on ${words}`, function () {
    this.bail(true);

    it('runs a container on the pool', () => {
      muster(`storage create ${pool} ${words} size=2GiB`);
      muster(`launch busybox web --storage ${pool}`);
      assert.match(muster('exec web -- sh -c "echo before >/letter; cat /proc/mounts"'), root);
    });

    it('goes back to a snapshot that was taken while it ran', () => {
      muster('snapshot web first');
      muster('exec web -- rm /letter');
      muster('restore web first');
      assert.equal(muster('exec web -- cat /letter'), 'before\n');
    });

    it('leaves nothing', () => {
      muster('delete web --force');
      muster(`storage delete ${pool}`);
      run(`timeout 120 sh -c 'while [ -e ${dataDir}/pools/${pool}.img ]; do sleep 1; done'`);
      assert.equal(run('losetup; zpool list -H; ls /dev/mapper'), 'control\n');
    });
  });
}

describe('a capture on ZFS', () => {
  it('keeps the order of writes across two disks', () => {
    muster('storage create ordered zfs size=1GiB');
    return checkWriteOrder(runWords, {
      name: 'ordered',
      init: 'busybox',
      rootPool: 'ordered',
      volumePool: 'ordered',
    });
  });
});
