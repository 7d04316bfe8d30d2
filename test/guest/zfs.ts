import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { release } from 'node:os';
import { dirname } from 'node:path';
import { systemClock } from '../../src/base/clock.ts';
import { isHostError, type HostErrorCode } from '../../src/hostagent/exec/host-error.ts';
import type { PoolRef, StorageStep, VolumeOrigin } from '../../src/hostagent/storage/driver.ts';
import { createSmartCheck } from '../../src/hostagent/storage/health/smart-check.ts';
import { createPoolFiles } from '../../src/hostagent/storage/pool-files.ts';
import { listDatasets, type Dataset } from '../../src/hostagent/storage/zfs/datasets.ts';
import {
  predictListingAfterChange,
  type DatasetChange,
} from '../../src/hostagent/storage/zfs/predict-listing-after-change.ts';
import {
  toSnapshotCall,
  endTransfer,
  readOffer,
  type VolumeSource,
} from '../../src/hostagent/storage/transfer/volume-transfer.ts';
import { describeBlockDriver } from '../support/contracts/block-driver-contract.ts';
import { describeMachineDisk } from '../support/contracts/machine-disk-contract.ts';
import { describeRawDisk, findDiskOf, useDisk } from '../support/contracts/raw-disk-contract.ts';
import { describeStorageDriver } from '../support/contracts/storage-driver-contract.ts';
import {
  describeTransfer,
  received,
  runInVolume,
  sent,
  sourceOf,
  transferOnce,
} from '../support/contracts/transfer-contract.ts';
import { describeWholeDisk } from '../support/contracts/whole-disk-contract.ts';
import { describeDelegation } from '../support/guest/describe-delegation.ts';
import { describeZfsImports } from '../support/guest/describe-zfs-imports.ts';
import { blankDisks, uidOf, useGuestHost, wornDisk } from '../support/guest/guest-host.ts';
import { installZfs, zfsOf } from '../support/guest/zfs-host.ts';
import { eventually } from '../support/host/test-host.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const digest = `sha256:${'0'.repeat(64)}`;
const web = 'default_web_1';
const guest = useGuestHost();
const { run } = guest;

const withCode = (code: HostErrorCode) => (error: unknown) => isHostError(error, code);
const createPool: StorageStep = { action: 'createPool', sizeBytes: 256 * mib };
const deletePool: StorageStep = { action: 'deletePool' };
const create = (name: string, from: VolumeOrigin = { kind: 'nothing' }): StorageStep => ({
  action: 'createVolume',
  volume: { name, from },
});
const remove = (name: string): StorageStep => ({ action: 'deleteVolume', name });

function open(name: string, own: Partial<PoolRef> = {}, driver = zfsOf(guest.host)) {
  const pool = {
    name,
    uid: uidOf(name),
    source: driver.defaultSource(guest.host.places.pools, name),
    ...own,
  };
  return {
    driver,
    pool,
    apply: async (...steps: readonly StorageStep[]) => {
      for (const step of steps) await driver.apply(pool, step, signal);
    },
    observe: () => driver.observe(pool, signal),
    measure: () => driver.measure(pool, signal),
    inside: (volume: string, script: string) => runInVolume({ driver, pool }, volume, script),
  };
}

describe('a host without zfs', () => {
  it('names the missing packages, and allows deleting the pool', async () => {
    await assert.rejects(open('none').apply(createPool), /zfsutils-linux and zfs-dkms/);
    await open('none').apply(deletePool);
  });
});

describe('a host with zfs:', () => {
  before(() => installZfs(guest));
  describeStorageDriver('zfs', () => ({ ...open('contract'), image: guest.smallImage }));
  describe('transfers:', describeTransfers);
  describe('volumes:', describeVolumes);
  describe('pools:', describePools);
  describe('delegation:', () => describeDelegation(guest));
  describe('zvols:', describeZvols);
  describe('optimized exports:', () => describeZfsImports(guest));
});

function describeZvols(): void {
  const settings = { volumeSize: '64MiB', zfs: { blockMode: true, recordSize: '32KiB' } } as const;
  const here = () => open('zvols', { settings });
  const there = () => open('more-zvols', { settings });
  const directory = () => open('files', {}, guest.host.storage.dir);
  describeStorageDriver('zfs', () => ({ ...here(), image: guest.smallImage }));
  describe('in use:', () => {
    before(async () => {
      for (const end of [here(), there(), open('datasets'), directory()]) await end.apply(createPool);
    });
    describeBlockDriver('zfs', here);
    describeMachineDisk('zfs', here);
    describeRawDisk('zfs', here, directory);
    describeTransfer('zvols to zvols', here, there);

    it('finds zvols after a zpool import, and sends them to datasets as files', async () => {
      await here().apply(create(sent));
      await here().inside(sent, 'echo kept >letter');
      await here().apply({ action: 'detachVolume', name: sent });
      run('zpool export muster-zvols');
      await here().apply({ action: 'openPool' });
      for (const end of [there(), open('datasets')]) {
        await transferOnce(here(), end, false);
        assert.equal(await end.inside(received, 'cat letter'), 'kept\n');
      }
      const list = 'zfs list -H -r -t volume -o volsize,volblocksize,refreservation';
      assert.equal(run(`${list} muster-more-zvols muster-datasets`), '64M\t32K\tnone\n');
      await here().apply(remove(sent));
      await there().apply(remove(received));
    });
  });
}

function describeTransfers(): void {
  const here = () => open('here');
  const there = () => open('there');
  const directory = () => open('folder', {}, guest.host.storage.dir);
  before(async () => {
    run('modprobe fuse');
    for (const end of [here, there, directory]) await end().apply({ ...createPool, sizeBytes: 512 * mib });
  });
  describeMachineDisk('zfs', here);
  describeRawDisk('zfs', here, directory);
  describeTransfer('zfs to zfs', here, there);
  describeTransfer('zfs to dir', here, directory);
  describeTransfer('dir to zfs', directory, there);
  // See the limits in docs/how-to/zfs.md.
  describeWholeDisk('zfs', here, there, { mapsAcls: !release().startsWith('6.1.') });

  it('sends a raw disk as ZFS streams, with each snapshot as an increment', async () => {
    const disk = { diskBytes: 16 * mib };
    await here().apply({ action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' }, disk } });
    run(`head -c 4M /dev/urandom | dd of=${await findDiskOf(here(), sent)} bs=1M conv=fsync status=none`);
    for (const [index, snapshot] of ['a', 'b'].entries()) {
      await useDisk(here(), sent, `write -P ${index + 1} 8M 64k`);
      await here().apply({ action: 'createSnapshot', volume: sent, snapshot });
    }
    await useDisk(here(), sent, 'write -P 3 8M 64k');
    let bytes = 0;
    const source: VolumeSource = async function* (...asked) {
      for await (const chunk of sourceOf(here())(...asked)) {
        bytes += chunk.length;
        yield chunk;
      }
    };
    const reception = { volume: received, source, offer: await readOffer(source, signal), tag: 'raw', disk };
    for (const isChanging of [true, false])
      await there().driver.receive(there().pool, { ...reception, isChanging }, signal, () => undefined);
    await endTransfer(source, 'raw');
    assert(bytes > 4 * mib && bytes < 6 * mib, `${bytes} bytes`);
    assert.equal((await here().observe()).inTransfer, undefined);
    const device = await findDiskOf(there(), received);
    run(`cmp ${await findDiskOf(here(), sent)} ${device}; [ -b ${device} ]`);
    assert.match(run('zfs list -H -t volume -o volmode'), /^(dev\n)+$/);
    await there().apply({ action: 'restoreSnapshot', volume: received, snapshot: 'a' });
    await useDisk(there(), received, 'read -P 1 8M 64k');
    await here().apply(remove(sent));
    await there().apply(remove(received));
    assert.equal(run('zfs list -H -t volume'), '');
  });

  it('sends a snapshot of another cluster with its own content, not that of its volume', async () => {
    for (const [end, letter] of [
      [here(), 'own'],
      [directory(), 'foreign'],
    ] as const) {
      await end.apply(create(sent));
      await end.inside(sent, `echo ${letter} >letter`);
    }
    const from = { kind: 'foreign', source: sourceOf(directory()), isDisk: false } as const;
    await here().apply({ action: 'createSnapshot', volume: sent, snapshot: 'a', from });
    await transferOnce(here(), there(), false);
    await there().apply({ action: 'restoreSnapshot', volume: received, snapshot: 'a' });
    assert.equal(await there().inside(received, 'cat letter'), 'foreign\n');
    await Promise.all([here().apply(remove(sent)), directory().apply(remove(sent))]);
    await there().apply(remove(received));
  });

  it('sends, restores and deletes snapshots that have the layout of 3e5d5bdf', async () => {
    await here().apply(create(sent));
    await here().inside(sent, 'head -c 4M /dev/urandom >large');
    const path = run(`zfs list -H -o name,muster:name | awk '$2 == "${sent}" { print $1 }'`).trim();
    for (const snapshot of ['a', 'b']) {
      await here().inside(sent, `echo ${snapshot} >letter`);
      const id = snapshot.repeat(16);
      run(`zfs snapshot ${path}@muster-for-${id}
        zfs clone -o muster:name=${sent}@${snapshot} ${path}@muster-for-${id} ${dirname(path)}/${id}`);
    }
    await here().inside(sent, 'echo now >letter');
    assert.equal((await here().observe()).snapshots.length, 2);
    const bytes = await transferOnce(here(), there(), false);
    assert(bytes < 5 * mib, `${bytes} bytes`);
    for (const [end, volume] of [
      [here(), sent],
      [there(), received],
    ] as const) {
      assert.equal(await end.inside(volume, 'cat letter'), 'now\n');
      for (const snapshot of ['a', 'b']) {
        await end.apply(
          { action: 'restoreSnapshot', volume, snapshot },
          { action: 'deleteSnapshot', volume, snapshot },
        );
        assert.equal(await end.inside(volume, 'cat letter'), `${snapshot}\n`);
      }
      await end.apply(remove(volume));
    }
    assert.doesNotMatch(
      run(`zfs list -H -r -t all -o muster:name ${dirname(path)}`),
      new RegExp(`${sent}|\\.old`),
    );
  });

  it('refreshes a copy incrementally after its base snapshot was deleted', async () => {
    await here().apply(create(sent));
    await here().inside(sent, 'head -c 2M /dev/urandom >large');
    const mebibytes = [];
    for (const snapshot of ['a', 'b', 'c']) {
      await here().inside(sent, `echo ${snapshot} >letter`);
      await here().apply({ action: 'createSnapshot', volume: sent, snapshot });
      let bytes = 0;
      const source: VolumeSource = async function* (call, until) {
        for await (const chunk of here().driver.send(
          here().pool,
          { volume: sent, call: toSnapshotCall(call, snapshot) },
          until,
        )) {
          bytes += chunk.length;
          yield chunk;
        }
      };
      const offer = { ...(await readOffer(source, signal)), snapshots: [] };
      const reception = {
        volume: received,
        source,
        offer,
        tag: snapshot,
        isChanging: false,
        isRepeated: true,
      };
      await there().driver.receive(there().pool, reception, signal, () => undefined);
      await here().apply({ action: 'deleteSnapshot', volume: sent, snapshot });
      mebibytes.push(Math.round(bytes / mib));
    }
    assert.deepEqual([mebibytes, await there().inside(received, 'cat letter')], [[2, 0, 0], 'c\n']);
    await here().apply(remove(sent));
    await there().apply(remove(received));
  });

  it('sends data shared by snapshots once, also after an interrupted stream, and the right data after a restore', async () => {
    await here().apply(create(sent));
    await here().inside(sent, 'head -c 4M /dev/urandom >large');
    for (const snapshot of ['a', 'b', 'c']) {
      await here().inside(sent, `echo ${snapshot} >letter`);
      await here().apply({ action: 'createSnapshot', volume: sent, snapshot });
    }
    await assert.rejects(
      transferOnce(here(), there(), false, (chunk, bytes) => (bytes > mib ? assert.fail('cut') : chunk)),
      /cut/,
    );
    assert.deepEqual((await there().observe()).snapshots, []);
    const bytes = await transferOnce(here(), there(), false);
    assert(bytes < 5 * mib, `${bytes} bytes`);
    await here().apply({ action: 'restoreSnapshot', volume: sent, snapshot: 'a' });
    await transferOnce(here(), there(), false);
    assert.equal(await there().inside(received, 'cat letter'), 'a\n');
    await here().apply(remove(sent));
    await there().apply({ action: 'restoreSnapshot', volume: received, snapshot: 'b' });
    assert.equal(await there().inside(received, 'cat letter'), 'b\n');
    await there().apply(remove(received));
  });
}

function describeVolumes(): void {
  const pool = () => open('volumes');
  const limit = (size: number) => pool().apply({ action: 'limitVolume', name: web, sizeBytes: size * mib });
  const fill = (size: number) =>
    pool().inside(web, `dd if=/dev/urandom of=large bs=1M count=${size} conv=fsync status=none 2>&1 || :`);
  beforeEach(() => pool().apply(createPool));
  afterEach(() => pool().apply(remove(web), deletePool));

  it('runs a container with its own ID range, and does not delete its disk while it runs', async () => {
    const { instances } = guest.host;
    await pool().apply(create(web, { kind: 'image', digest, image: guest.image }), {
      action: 'attachVolume',
      name: web,
    });
    const { rootfs = '' } = (await pool().observe()).volumes[0] ?? {};
    const name = 'default_web';
    const spec = {
      name,
      uid: 'i1',
      epoch: 1,
      hostname: 'web',
      rootfs,
      environment: {},
      limits: {},
      devices: [],
    };
    await instances.apply({ action: 'define', spec }, signal);
    await instances.apply({ action: 'start', name, attachments: {} }, signal);
    const { pid = 0 } = (await instances.observe(name, signal)) ?? {};
    run(`nsenter -t ${pid} -p -U -m -r -w /bin/busybox touch /root/letter`);
    assert(statSync(`/proc/${pid}/root/root/letter`).uid >= 65_536);
    await pool().apply(
      { action: 'createSnapshot', volume: web, snapshot: 'running' },
      { action: 'deleteImage', digest },
    );
    await assert.rejects(pool().apply(remove(web)), withCode('Busy'));
    await instances.apply({ action: 'kill', name }, signal);
    await eventually(
      () => instances.observe(name, signal),
      (seen) => seen?.state === 'Stopped',
    );
    await pool().apply({ action: 'restoreSnapshot', volume: web, snapshot: 'running' });
    assert.equal(await pool().inside(web, 'stat -c %u root/letter'), '0\n');
  });

  it("enforces a volume's size, and refuses one below its usage", async () => {
    await pool().apply(create(web));
    await limit(4);
    assert.match(await fill(16), /quota exceeded/);
    await limit(32);
    assert.equal(await fill(16), '');
    await assert.rejects(limit(4), withCode('NoSpace'));
  });

  it('restores any snapshot, keeps the later ones, and frees what only deleted ones held', async () => {
    await pool().apply(create(web));
    await fill(16);
    for (const snapshot of ['a', 'b']) {
      await pool().inside(web, `echo ${snapshot} >letter`);
      await pool().apply({ action: 'createSnapshot', volume: web, snapshot });
      await pool().inside(web, 'rm -f large');
    }
    for (const snapshot of ['a', 'b']) {
      await pool().apply({ action: 'restoreSnapshot', volume: web, snapshot });
      assert.equal(await pool().inside(web, 'cat letter'), `${snapshot}\n`);
    }
    assert((await pool().measure()).usedBytes > 16 * mib);
    for (const snapshot of ['a', 'b'])
      await pool().apply({ action: 'deleteSnapshot', volume: web, snapshot });
    assert.equal(run('zfs list -H -r -t all -o muster:name muster-volumes'), `-\n${web}\n`);
    assert((await pool().measure()).usedBytes < 8 * mib);
  });

  it('predicts the ZFS dataset list after each kind of change', async () => {
    const work = { files: createPoolFiles(guest.host.commands), pool: pool().pool, signal };
    const summarize = (all: readonly Dataset[]) =>
      all.map(({ path, disk, origin, hasQuota = false }) => ({ path, disk, origin, hasQuota }));
    const changes = `create -o muster:name=a /a; snapshot /a@1; clone -o muster:name=b /a@1 /b; snapshot /b@2; snapshot /b@3
      snapshot /b@4; clone -o muster:name=c /b@3 /c; clone -o muster:name=d /b@2 /d; clone -o muster:name=e /b@3 /e
      set refquota=9999999 /b; set muster:name=x /b; promote /c; promote /c; set refquota=none /b; destroy /b@%
      destroy /b; destroy /d; destroy /c@2; destroy /e; destroy /a; destroy /c@%; destroy /c`;
    let { datasets } = await listDatasets(work);
    for (const line of changes.replaceAll(' /', ' muster-volumes/').split(/[;\n] +/)) {
      datasets = predictListingAfterChange(datasets, line.split(' ') as unknown as DatasetChange); // see above
      run(`zfs ${line}`);
      assert.deepEqual(summarize(datasets), summarize((await listDatasets(work)).datasets), line);
    }
  });

  it('removes the name of a disk that ZFS refuses to destroy, and the disk once it can', async () => {
    await pool().apply(create(web));
    const held = `${run('zfs list -H -r -o name muster-volumes').split('\n')[1] ?? ''}@held`;
    run(`zfs snapshot ${held}; zfs hold keep ${held}`);
    await pool().apply(remove(web));
    const { volumes, hasLeftovers } = await pool().observe();
    assert.deepEqual({ volumes, hasLeftovers }, { volumes: [], hasLeftovers: true });
    run(`zfs release keep ${held}`);
    await pool().apply({ action: 'removeLeftovers' });
    assert.equal(run('zfs list -H -r -t all -o name muster-volumes'), 'muster-volumes\n');
  });

  it('destroys no dataset that an administrator has created below a disk since the last listing', async () => {
    await pool().apply(create(web));
    const below = `${run('zfs list -H -r -o name muster-volumes').split('\n')[1] ?? ''}/theirs`;
    run(`zfs create ${below}`);
    await pool().apply(remove(web));
    assert.deepEqual((await pool().observe()).volumes, []);
    run(`zfs destroy ${below}`);
  });

  it('can delete from a pool that is full', async () => {
    await pool().apply(create(web), { action: 'createSnapshot', volume: web, snapshot: 'empty' });
    assert.match(await fill(256), /No space/);
    await pool().apply(remove(web));
    assert((await pool().measure()).usedBytes < 8 * mib);
  });
}

function describePools(): void {
  const [disk, foreign] = blankDisks;
  // ZFS waits until udev, which the guest does not have, has noted a name in /dev for the new partition.
  before(() =>
    run(
      'mkdir -p /run/udev/data; for n in $(cat /sys/block/vdb/dev /sys/block/nvme0n1/dev); do for i in 1 2 3 4; do echo S:null >/run/udev/data/b${n%:*}:$((${n#*:} + i)); done; done',
    ),
  );

  it('reports a pool whose file is gone as missing, and reopens it', async () => {
    const { apply, inside, observe, pool } = open('away');
    await apply(createPool, create(web));
    await inside(web, 'echo kept >letter');
    await apply({ action: 'detachVolume', name: web });
    run(`zpool export muster-away; mv ${pool.source} /tmp/away`);
    await apply({ action: 'openPool' });
    assert.deepEqual([(await observe()).exists, existsSync(pool.source)], [false, false]);
    run(`mv /tmp/away ${pool.source}`);
    const namesake = open('away', { uid: 'another' });
    await assert.rejects(namesake.apply(createPool), withCode('InUse'));
    await namesake.apply(deletePool);
    await apply({ action: 'openPool' });
    assert.equal(await inside(web, 'cat letter'), 'kept\n');
  });

  it('creates a pool on a blank disk, finds it under another device name, and wipes it on deletion', async () => {
    const settings = { zfs: { poolName: 'named', recordSize: '16KiB' } } as const;
    await open('disk', { source: disk, settings }).apply(createPool);
    assert.equal(run('zfs get -H -o value recordsize named; zpool export named'), '16K\n');
    const renamed = open('disk', { source: foreign, settings });
    await renamed.apply({ action: 'openPool' });
    assert((await renamed.observe()).exists);
    await renamed.apply(deletePool);
    await open('next', { source: disk }).apply(createPool);
  });

  it('wipes only its partition, also one that an earlier ZFS has named', async () => {
    const whole = run(`modprobe loop; truncate -s 160M /tmp/parted
      printf 'label: gpt\\nsize=128M,name=zfs-0123456789abcdef\\nname=theirs\\n' | sfdisk -q /tmp/parted
      losetup --find --partscan --show /tmp/parted`).trim();
    const takeStock = () => run(`sfdisk --dump ${whole}; blkid -p ${whole}p2`);
    run(`mkswap -q ${whole}p2; grep -q PARTNAME=zfs- /sys/class/block/$(basename ${whole})p1/uevent`);
    const before = takeStock();
    // The second finds it blank.
    for (const name of ['part', 'again'])
      await open(name, { source: `${whole}p1` }).apply(createPool, deletePool);
    assert.equal(takeStock(), before);
  });

  it('formats no disk that holds something', async () => {
    run(`mkswap -q ${foreign}`);
    await assert.rejects(open('foreign', { source: foreign }).apply(createPool), /it contains swap/);
    await open('foreign', { source: foreign }).apply(deletePool);
    assert.match(run(`blkid -p ${foreign}`), /swap/);
  });

  it('adopts an existing zpool only on request, and keeps the datasets that Muster did not create', async () => {
    run('truncate -s 128M /tmp/tank; zpool create -m none tank /tmp/tank; zfs create tank/theirs');
    await assert.rejects(open('guest', { source: 'tank' }).apply(createPool), /spec.takeOver/);
    const { apply } = open('guest', { source: 'tank', settings: { takeOver: true } });
    await apply(createPool, create(web), remove(web));
    run('zfs create tank/muster-guest/stray');
    await assert.rejects(
      apply({ action: 'removeLeftovers' }, deletePool),
      /it contains tank\/muster-guest\/stray/,
    );
    run('zfs destroy tank/muster-guest/stray');
    await apply(deletePool);
    assert.equal(run('zfs list -H -r -o name tank'), 'tank\ntank/theirs\n');
  });

  it('reports the result of a scrub, and a mirror that lacks a disk', async () => {
    run('cd /tmp; truncate -s 128M left right; zpool create -m none pair mirror /tmp/left /tmp/right');
    const { apply, measure } = open('mirror', { source: 'pair', settings: { takeOver: true } });
    await apply(createPool);
    assert.deepEqual((await measure()).health, { faults: [], devices: [] });
    run('dd if=/dev/zero of=/tmp/left bs=1M seek=4 count=120 conv=notrunc status=none; zpool scrub -w pair');
    const { health } = await measure();
    assert.match(health?.scrub ?? '', /^scrub repaired [1-9]/);
    assert.match(String(health?.faults), /^\/tmp\/left has had errors/);
    run('zpool offline pair /tmp/left');
    assert.match(String((await measure()).health?.faults), /^zpool pair is DEGRADED/);
  });

  it('names a disk that SMART reports as failing', async () => {
    const { apply, measure } = open('worn', { source: wornDisk });
    await apply(createPool);
    const { devices = [] } = (await measure()).health ?? {};
    const check = createSmartCheck(guest.host.commands, systemClock);
    assert.deepEqual(await check([...devices, foreign], signal), [`${wornDisk}p1`]);
  });
}
