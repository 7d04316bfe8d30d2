import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { isHostError, type HostErrorCode } from '../../src/hostagent/exec/host-error.ts';
import type { PoolSettings, StorageStep } from '../../src/hostagent/storage/driver.ts';
import { describeBlockDriver } from '../support/contracts/block-driver-contract.ts';
import { describeMachineDisk } from '../support/contracts/machine-disk-contract.ts';
import { describeRawDisk, findDiskOf, useDisk } from '../support/contracts/raw-disk-contract.ts';
import { describeStorageDriver } from '../support/contracts/storage-driver-contract.ts';
import { describeTransfer, runInVolume } from '../support/contracts/transfer-contract.ts';
import { describeWholeDisk } from '../support/contracts/whole-disk-contract.ts';
import { blankDisks, useGuestHost } from '../support/guest/guest-host.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const web = 'default_web_1';
const [disk, otherDisk] = blankDisks;
const guest = useGuestHost();
const run = (script: string): string => guest.run(`export DM_DISABLE_UDEV=1; ${script}`);

const thick = { lvm: { provisioning: 'Thick' } } as const;
const withCode = (code: HostErrorCode) => (error: unknown) => isHostError(error, code);
const createPool = (size = 1024): StorageStep => ({ action: 'createPool', sizeBytes: size * mib });
const deletePool: StorageStep = { action: 'deletePool' };
const create: StorageStep = { action: 'createVolume', volume: { name: web, from: { kind: 'nothing' } } };
const remove: StorageStep = { action: 'deleteVolume', name: web };

function open(name: string, settings: PoolSettings = {}, source = `/tmp/${name}.img`) {
  const driver = guest.host.storage.lvm ?? assert.fail();
  const pool = { name, uid: `uid-${name}`, source, settings: { volumeSize: '64MiB', ...settings } };
  return {
    driver,
    pool,
    image: guest.smallImage,
    async apply(...steps: readonly StorageStep[]) {
      for (const step of steps) await driver.apply(pool, step, signal);
    },
    observe: () => driver.observe(pool, signal),
    measure: () => driver.measure(pool, signal),
    inside: (script: string) => runInVolume({ driver, pool }, web, script),
  };
}

const directories = () => ({
  driver: guest.host.storage.dir,
  pool: { name: 'files', uid: 'uid-files', source: '/tmp/files' },
});
const createRaw: StorageStep = {
  action: 'createVolume',
  volume: { name: web, from: { kind: 'nothing' }, disk: { diskBytes: 8 * mib } },
};

before(async () => {
  run('modprobe -a loop dm-mod fuse');
  await directories().driver.apply(directories().pool, { action: 'createPool' }, signal);
});

for (const [name, settings, source] of [
  ['thin', {}, undefined],
  ['thick', thick, disk],
] as const) {
  describe(`${name}:`, () => {
    const world = () => open(name, settings, source);
    describeStorageDriver('lvm', world);
    describe('sizes:', () => {
      before(() => world().apply(createPool()));
      describeBlockDriver('lvm', world);
      describeMachineDisk('lvm', world);
      describeRawDisk('lvm', world, directories);
      after(() => world().apply(deletePool));
    });
  });
}

describe('transfers:', () => {
  const here = () => open('here');
  const there = () => open('there', thick);
  before(() => Promise.all([here, there].map((end) => end().apply(createPool()))));
  describeTransfer('thin to thick', here, there);
  describeWholeDisk('lvm', here, there);
  after(() => Promise.all([here, there].map((end) => end().apply(deletePool))));
});

describe('pools:', () => {
  it('names the missing packages on a host without LVM, and allows deleting the pool', async () => {
    run('mv /usr/sbin/lvm /usr/sbin/lvm.away');
    using _ = { [Symbol.dispose]: () => void run('mv /usr/sbin/lvm.away /usr/sbin/lvm') };
    await assert.rejects(open('none').apply(createPool()), /needs the packages lvm2/);
    await open('none').apply(deletePool);
  });

  it('formats no disk and no file that holds anything', async () => {
    run(`echo mine | tee /tmp/mine.img >${otherDisk}`);
    for (const source of [otherDisk, '/tmp/mine.img']) {
      await assert.rejects(open('greedy', {}, source).apply(createPool()), withCode('InUse'));
      await open('greedy', {}, source).apply(deletePool);
      assert.equal(run(`head -n 1 ${source}`), 'mine\n');
    }
  });

  it('adopts an existing volume group only on request, and leaves it as it was', async () => {
    run(`vgcreate -s 32M their-group ${otherDisk}; lvcreate -L 32M -n theirs their-group`);
    const takeStock = () => run('lvs -o lv_name,vg_tags,vg_free their-group');
    const before = takeStock();
    await assert.rejects(open('guest', {}, 'their-group').apply(createPool()), /takeOver/);
    const taken = open('guest', { takeOver: true, lvm: { metadataSize: '32MiB' } }, 'their-group');
    await taken.apply(createPool(), create, { action: 'limitVolume', name: web, sizeBytes: 60 * mib });
    await assert.rejects(
      open('second', { takeOver: true }, 'their-group').apply(createPool()),
      /another pool/,
    );
    await taken.apply(remove, deletePool);
    assert.equal(takeStock(), before);
    run('lvcreate -L 256M -T their-group/data');
    const withThinPool = takeStock();
    await open('guest', { takeOver: true, lvm: { thinPool: 'data' } }, 'their-group').apply(
      createPool(),
      create,
      remove,
      deletePool,
    );
    assert.equal(takeStock(), withThinPool);
  });

  it('reports a pool without its loop file as missing, and reopens it after a host restart', async () => {
    const kept = open('kept');
    await kept.apply(createPool(), create);
    await kept.inside('echo kept >letter');
    run(`umount ${guest.host.places.pools}/kept/instances/*; vgchange -an @muster.pool=uid-kept
      losetup -d $(losetup -nO NAME -j /tmp/kept.img); mv /tmp/kept.img /tmp/away`);
    await kept.apply({ action: 'openPool' });
    await assert.rejects(kept.apply(create), withCode('NotFound'));
    run('mv /tmp/away /tmp/kept.img');
    await kept.apply({ action: 'openPool' });
    assert((await kept.measure()).usedBytes > 0);
    assert.equal(await kept.inside('cat letter'), 'kept\n');
    await kept.apply(remove, deletePool);
    assert(!existsSync('/tmp/kept.img'));
  });

  it('keeps a pool while its volume group has a foreign volume, also under another name', async () => {
    const own = open('own', thick);
    await own.apply(createPool());
    const group = run('vgs --noheadings -o vg_name @muster.pool=uid-own').trim();
    run(`lvcreate -L 4M -n theirs ${group}`);
    await assert.rejects(own.apply(deletePool), /did not create theirs/);
    run(`vgrename ${group} renamed`);
    await assert.rejects(own.apply(deletePool), /volume group renamed/);
  });

  it('reports a full thin pool, which recovers when a volume is deleted', async () => {
    const small = open('small');
    await small.apply(createPool(32), create);
    await assert.rejects(small.inside('dd if=/dev/zero of=large bs=1M count=40 conv=fsync 2>&1'));
    const { totalBytes, usedBytes, health } = await small.measure();
    assert.equal(usedBytes, totalBytes);
    assert.match(JSON.stringify(health?.faults), /is full/);
    await small.apply(remove, create);
    assert.deepEqual((await small.measure()).health?.faults, []);
  });

  it('exposes no earlier disk content in a thick copy, and reports a lack of space', async () => {
    const used = open('used', { ...thick, volumeSize: '16MiB' });
    await used.apply(createPool(64));
    run(
      'yes secret | dd of=$(losetup -nO NAME -j /tmp/used.img) bs=1M seek=1 count=63 iflag=fullblock conv=fsync status=none',
    );
    await used.apply(create);
    const sum = await used.inside('head -c 1M /dev/zero >zeros; cksum zeros');
    const first = { volume: web, snapshot: 'first' };
    await used.apply({ action: 'createSnapshot', ...first }, { action: 'restoreSnapshot', ...first });
    assert.equal(await used.inside('cksum zeros'), sum);
    await assert.rejects(
      used.apply({ action: 'limitVolume', name: web, sizeBytes: 64 * mib }),
      withCode('NoSpace'),
    );
  });

  it('exposes no earlier disk content in a thick raw disk, also after an interrupted resize', async () => {
    const used = open('raw', thick);
    await used.apply(createPool(192));
    run(
      'yes secret | dd of=$(losetup -nO NAME -j /tmp/raw.img) bs=1M seek=1 count=191 iflag=fullblock conv=fsync status=none',
    );
    await used.apply(createRaw, { action: 'growDisk', name: web, sizeBytes: 16 * mib });
    assert.equal(await useDisk(used, web, 'read -P 0 0 16M', 'write -P 1 15M 1M'), 16);
    const device = await findDiskOf(used, web);
    run(`lvchange --addtag muster.dirty=${16 * mib} ${device}; lvresize -L 24M ${device}`);
    await used.apply({ action: 'detachVolume', name: web });
    assert.equal(await useDisk(used, web, 'read -P 1 15M 1M', 'read -P 0 16M 8M'), 24);
  });

  it('creates no raw disk in a thin pool that does not zero new blocks', async () => {
    const lax = open('lax');
    await lax.apply(createPool(128));
    run('lvchange --zero n $(vgs --noheadings -o vg_name @muster.pool=uid-lax | xargs)/muster');
    await lax.apply(createRaw);
    assert.match(await findDiskOf(lax, web), /root\.img$/);
  });

  it('resumes a device that a killed command has left suspended', async () => {
    const still = open('still');
    await still.apply(createPool(), create, { action: 'attachVolume', name: web });
    run(`dmsetup suspend $(findmnt -no SOURCE ${guest.host.places.pools}/still/instances/${web})`);
    assert.equal((await still.observe()).hasLeftovers, true);
    await still.apply({ action: 'removeLeftovers' });
    assert.equal((await still.observe()).hasLeftovers, false);
  });
});
