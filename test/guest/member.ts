import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { useGuestMember } from '../support/guest/guest-member.ts';
import { installZfs } from '../support/guest/zfs-host.ts';
import { checkUndo, writeRandom } from '../support/workloads/check-undo.ts';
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

    it('restores a snapshot that was taken while the container ran', () => {
      muster('snapshot web first');
      muster('exec web -- rm /letter');
      muster('restore web first');
      assert.equal(muster('exec web -- cat /letter'), 'before\n');
    });

    it('leaves nothing on the host after the deletion', () => {
      muster('delete web --force --purge');
      muster('trash purge --all --yes');
      muster(`storage delete ${pool}`);
      run(`timeout 120 sh -c 'while [ -e ${dataDir}/pools/${pool}.img ]; do sleep 1; done'`);
      assert.equal(run('losetup; zpool list -H; ls /dev/mapper'), 'control\n');
    });
  });
}

describe('a multi-disk snapshot on ZFS', () => {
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

describe('the trash', () => {
  for (const [driver, measure] of [
    [
      'lvm',
      `lvs --noheadings --units b --nosuffix -S segtype=thin-pool -o lv_size,data_percent | awk '{ print $1, $1 * $2 / 100 }'`,
    ],
    ['zfs', `zpool sync; zfs list -Hpo used,available muster-zfs | awk '{ print $1 + $2, $1 }'`],
  ] as const) {
    it(`swaps a disk with its trash item on ${driver}, and purges only enough items to relieve low space`, () => {
      muster(`storage create ${driver} ${driver} size=512MiB${driver === 'lvm' ? ' volume.size=1GiB' : ''}`);
      return checkUndo(runWords, driver, (name) => {
        const [total = 0, used = 0] = run(measure).split(' ').map(Number);
        return runWords(['exec', name, '--', 'sh', '-c', writeRandom((0.96 * total - used) / 1024 ** 2)]);
      });
    });
  }

  it('purges a trash item to free space for a new disk in a thick LVM pool', () => {
    muster('storage create thick lvm size=512MiB lvm.use_thinpool=false volume.size=300MiB');
    muster('create busybox first --storage thick');
    muster('delete first');
    muster('create busybox second --storage thick');
    assert.doesNotMatch(muster('trash list'), /first/);
  });
});
