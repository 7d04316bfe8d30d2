import assert from 'node:assert/strict';
import { closeSync, constants, openSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { runCommand } from '../../scripts/lab/run-command.ts';
import type { Disk } from '../../src/hostagent/storage/block/block-devices.ts';
import { describeBlockDriver } from '../support/contracts/block-driver-contract.ts';
import { describePowerCuts, killClients } from '../support/contracts/power-cut-contract.ts';
import { describeRawDisk } from '../support/contracts/raw-disk-contract.ts';
import { describeStorageDriver } from '../support/contracts/storage-driver-contract.ts';
import { describeTransfer } from '../support/contracts/transfer-contract.ts';
import { describeWholeDisk } from '../support/contracts/whole-disk-contract.ts';
import { eventually } from '../support/eventually.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { nfsExports, useNfsHosts } from '../support/guest/nfs-hosts.ts';

// The Linux NFS client, against the kernel's server and Ganesha.
const guest = useGuestHost();
const describePool = useNfsHosts(guest);
const { signal } = new AbortController();
const mib = 1024 ** 2;
const gently = { isTakeover: false };
const byForce = { isTakeover: true };
const everyone = ['m1', 'm2', 'm3'] as const;
type Member = (typeof everyone)[number];

// Direct I/O needs an aligned buffer, and the memory of WebAssembly starts at a page.
const { Memory } = (globalThis as unknown as { WebAssembly: { Memory: new (size: object) => Buffer } })
  .WebAssembly; // only the DOM's types have it
const allocate = (bytes: number) => Buffer.from(new Memory({ initial: mib / 65_536 }).buffer, 0, bytes);
const written = allocate(mib);
const read = allocate(mib);

/** Fills one MiB with a byte, as QEMU writes: directly, and then a flush. */
async function put(device: string, index: number, byte: number): Promise<void> {
  await using file = await open(device, constants.O_WRONLY | constants.O_DIRECT);
  assert.equal((await file.write(written.fill(byte), 0, mib, index * mib)).bytesWritten, mib);
  await file.datasync();
}

/** Returns the byte that fills one MiB, or undefined if it is mixed. */
async function get(device: string, index: number): Promise<number | undefined> {
  await using file = await open(device, constants.O_RDONLY | constants.O_DIRECT);
  await file.read(read, 0, mib, index * mib);
  return read.subarray(1).equals(read.subarray(0, -1)) ? read[0] : undefined;
}

/** The port stays in the bridge. Outside it, a port from which the bridge has its MAC address still delivers to the server. */
function cutOff(member: Member): Disposable {
  guest.run(`bridge link set dev ${member} state disabled`);
  return { [Symbol.dispose]: () => void guest.run(`bridge link set dev ${member} state forwarding`) };
}

describe('contract:', () => {
  const { nfs } = nfsExports['knfsd on ext4'];
  describeStorageDriver('nfs', () => ({ ...describePool('contract', nfs)(), sharesSources: true }));
  describePowerCuts('nfs', () => {
    const world = describePool('power', nfs)();
    const { commands, places } = world.host;
    return {
      ...world,
      commands,
      openDriver: () => Promise.resolve(world.driver),
      cutPower: () => killClients(places.records),
    };
  });

  describe('with several pools', () => {
    const from = describePool('from', nfsExports['knfsd on XFS'].nfs);
    const to = () => describePool('to', nfsExports['Ganesha with NFS 4.1'].nfs)('m2');
    const local = () => ({
      ...from(),
      driver: from().host.storage.dir,
      pool: { name: 'plain', uid: 'plain', source: '/tmp/plain' },
    });
    const applyToAll = (action: 'createPool' | 'deletePool') =>
      Promise.all([from(), to(), local()].map(({ driver, pool }) => driver.apply(pool, { action }, signal)));
    before(() => applyToAll('createPool'));
    after(() => applyToAll('deletePool'));
    describeBlockDriver('nfs', from);
    describeRawDisk('nfs', from, local);
    describeTransfer('nfs to nfs', from, to);
    describeWholeDisk('nfs', from, to, { isTrashOnly: true });
  });
});

for (const [title, { directory, nfs }] of Object.entries(nfsExports)) {
  describe(`sharing, ${title}:`, () => {
    const on = describePool('shared', nfs);
    let disk: Disk;
    let count = 0;
    const map = (member: Member, how = gently, which = disk) =>
      on(member).devices.map(on(member).pool, which, how, signal);
    const join = (member: Member) => on(member).devices.join(on(member).pool, disk, signal);
    const unmap = (member: Member, which = disk) => on(member).devices.unmap(on(member).pool, which, signal);
    const list = async (member: Member) => (await on(member).devices.list(on(member).pool, signal)).disks;
    const usedMib = ({ name }: Disk) =>
      parseInt(guest.run(`sync -f ${directory}; du -m ${directory}/muster-*/${name}/disk`));

    before(async () => {
      for (const member of everyone)
        await on(member).devices.apply(
          on(member).pool,
          { action: member === 'm1' ? 'createPool' : 'openPool' },
          signal,
        );
    });
    beforeEach(async () => {
      disk = await on().devices.create(on().pool, `disk${++count}`, 64 * mib, signal);
    });
    afterEach(async () => {
      for (const one of await list('m1')) {
        for (const member of everyone) await unmap(member, one);
        await on().devices.remove(on().pool, one, signal);
      }
    });
    after(async () => {
      for (const member of everyone.toReversed())
        await on(member).devices.apply(
          on(member).pool,
          { action: member === 'm1' ? 'deletePool' : 'closePool' },
          signal,
        );
      assert.doesNotMatch(
        guest.run(`ls -A ${directory}; cat /proc/mounts; losetup`),
        /muster-|pools\/shared|records/,
      );
    });

    it('gives a disk to one of three members that map it at once, and lets no other rename or remove it', async () => {
      const results = await Promise.allSettled(everyone.map((member) => map(member)));
      assert.deepEqual(results.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected', 'rejected']);
      const { devices, pool } = on(results[0]?.status === 'rejected' ? 'm1' : 'm2');
      await assert.rejects(devices.map(pool, disk, gently, signal), /InUse.*another member has it/);
      await assert.rejects(devices.rename(pool, disk, 'other', signal), /InUse/);
      await assert.rejects(devices.remove(pool, disk, signal), /InUse/);
    });

    it('renames a disk to the longest name, and not to one that exists', async () => {
      const long = `.${'z@9'.repeat(99)}._`;
      await on().devices.rename(on().pool, disk, long, signal);
      assert.deepEqual(await list('m2'), [{ name: long, id: long }]);
      const other = await on('m2').devices.create(on('m2').pool, 'other', 4 * mib, signal);
      await assert.rejects(on('m2').devices.rename(on('m2').pool, other, long, signal), /InUse.*already has/);
    });

    it('does not unmap a device that is open, and keeps it afterwards', async () => {
      const device = await map('m1');
      const user = openSync(device, 'r');
      await assert.rejects(unmap('m1'), /Busy/);
      closeSync(user);
      await put(device, 0, 1);
      assert.equal(await map('m1'), device);
    });

    it('shares a mapped disk with only one move target, which keeps its block device after the handover', async () => {
      const source = await map('m1');
      const target = await join('m2');
      await put(source, 0, 1);
      assert.equal(await get(target, 0), 1);
      for (const attempt of [() => join('m3'), () => map('m3'), () => map('m2')])
        await assert.rejects(attempt, /InUse/);
      assert.deepEqual([await map('m1'), await join('m2')], [source, target]);
      await put(target, 0, 2);
      await unmap('m1');
      for (const attempt of [() => join('m3'), () => map('m3'), () => map('m1')])
        await assert.rejects(attempt, /InUse/);
      assert.equal(await map('m2'), target);
      assert.equal(await get(await join('m3'), 0), 2);
      await unmap('m3');
      await assert.rejects(map('m3'), /InUse/);
    });

    it("takes over a disk by force from a move's source and target that still reach the server", async () => {
      const former = [await map('m1'), await join('m2')] as const;
      await put(former[0], 0, 1);
      const device = await map('m3', byForce);
      for (const one of former) await assert.rejects(put(one, 0, 2), /EIO/);
      assert.equal(await get(device, 0), 1);
    });

    it('takes a disk from a partitioned member, whose pending and later writes fail', async () => {
      const former = await map('m1');
      await put(former, 0, 1);
      let pending: Promise<unknown>;
      {
        using _ = cutOff('m1');
        pending = put(former, 0, 2).catch((error: unknown) => error);
        await assert.rejects(map('m2'), /InUse/);
        assert.equal(await get(await map('m2', byForce), 0), 1);
        // Even a lock that is free again must stay lost.
        await unmap('m2');
      }
      assert.match(String(await pending), /EIO/);
      await assert.rejects(put(former, 0, 3), /EIO/);
      await eventually('a severed disk', 60_000, async () => assert((await list('m1'))[0]?.isSevered));
      assert.equal(await get(await map('m1'), 0), 1);
    });

    it('makes a point-in-time clone of a disk that is being written to, and keeps the clone sparse', async () => {
      const device = await map('m1');
      const blocks = [0, 1, 2, 3, 20, 21, 40, 41, 42, 43, 44, 45, 62, 63];
      for (const index of blocks) await put(device, index, 1);
      const writer = { round: 1, isDone: false };
      const writing = (async () => {
        for (; !writer.isDone; writer.round++)
          for (const index of blocks) await put(device, index, (writer.round % 250) + 1);
      })();
      const twin = await on().devices.clone(on().pool, disk, 'twin', signal);
      writer.isDone = true;
      await writing;
      const copy = await map('m2', gently, twin);
      const rounds = [];
      for (const index of blocks) rounds.push(await get(copy, index));
      // The write in progress may be torn. Those before it are one round ahead of those after it.
      const whole = rounds.filter((round) => round !== undefined);
      assert(whole.length >= blocks.length - 1 && (whole[0] ?? 0) - (whole.at(-1) ?? 0) <= 1, rounds.join());
      assert.deepEqual(
        whole,
        whole.toSorted((a, b) => b - a),
      );
      assert(whole.every((round) => round > 0) && usedMib(twin) <= blocks.length + 1);
    });

    it('clones an idle disk of another member, and resizes a mapped one', async () => {
      const device = await map('m1');
      await put(device, 5, 7);
      const twin = await on('m2').devices.clone(on('m2').pool, disk, 'twin', signal);
      assert.equal(await get(await map('m2', gently, twin), 5), 7);
      await on().devices.resize(on().pool, disk, 128 * mib, signal);
      await put(device, 127, 8);
      if (!title.endsWith('4.1')) {
        guest.run(`blkdiscard -f ${device} 2>/dev/null`);
        assert.deepEqual([usedMib(disk) <= 1, await get(device, 127)], [true, 0]);
      }
    });

    it('fails with ENOSPC, and acknowledges no partial write, when the server is full', async () => {
      const device = await map('m1');
      const fill = `free=$(df --output=avail -B1 ${directory} | tail -n 1); fallocate -l $((free - 9 * ${mib} - 70000))`;
      guest.run(`sync -f ${directory}; ${fill} ${directory}/filler`);
      let index = 0;
      await assert.rejects(async () => {
        for (; ; index++) await put(device, index, index + 1);
      }, /ENOSPC/);
      guest.run(`rm ${directory}/filler; sync -f ${directory}`);
      await put(device, index, index + 1);
      assert(index > 0);
      for (; index >= 0; index--) assert.equal(await get(device, index), index + 1);
    });
  });
}

describe('faults:', () => {
  const { nfs } = nfsExports['knfsd on ext4'];
  const create = ({ driver, pool }: ReturnType<ReturnType<typeof describePool>>) =>
    driver.apply(pool, { action: 'createPool' }, signal);

  it('keeps its locks, and loses no write, through a restart of the server', async () => {
    const on = describePool('restart', nfs);
    await Promise.all([create(on('m1')), create(on('m2'))]);
    const disk = await on().devices.create(on().pool, 'disk', 8 * mib, signal);
    const device = await on().devices.map(on().pool, disk, gently, signal);
    await put(device, 0, 1);
    guest.run('rpc.nfsd 0');
    const pending = put(device, 1, 2);
    guest.run('rpc.nfsd -N 3 -U --lease-time 15 --grace-time 45 4');
    await pending;
    await assert.rejects(on('m2').devices.map(on('m2').pool, disk, gently, signal), /InUse/);
    assert.deepEqual([await get(device, 0), await get(device, 1)], [1, 2]);
    await on().devices.unmap(on().pool, disk, signal);
  });

  it('refuses to copy a disk that another member writes to, if the server cannot clone', async () => {
    const on = describePool('busy', nfs);
    await Promise.all([create(on('m1')), create(on('m2'))]);
    const disk = await on().devices.create(on().pool, 'disk', 32 * mib, signal);
    const device = await on().devices.map(on().pool, disk, gently, signal);
    for (let index = 0; index < 32; index++) await put(device, index, 1);
    const copy = { isDone: false };
    const copying = on('m2')
      .devices.clone(on('m2').pool, disk, 'twin', signal)
      .finally(() => (copy.isDone = true));
    const refusal = assert.rejects(copying, /Busy.*copy a snapshot/);
    while (!copy.isDone) await put(device, 0, 2);
    await refusal;
    await on().devices.unmap(on().pool, disk, signal);
  });

  it('times out on a server that hangs, leaves no command behind, and serves other pools meanwhile', async () => {
    const { driver, host, pool } = describePool('hung', nfs)('m3');
    await driver.apply(pool, { action: 'createPool' }, signal);
    const local = { name: 'local', uid: 'local', source: '/tmp/local' };
    {
      using _ = cutOff('m3');
      const looks = Array.from({ length: 40 }, () =>
        assert.rejects(driver.observe(pool, signal), /does not respond/),
      );
      await eventually('a full gate', 10_000, async () =>
        assert.equal(await runCommand('pgrep', ['-cx', 'ls']), '32\n'),
      );
      await host.storage.dir.apply(local, { action: 'createPool' }, signal);
      assert((await host.storage.dir.observe(local, signal)).exists);
      await Promise.all(looks);
      await assert.rejects(driver.measure(pool, signal), /does not respond/);
      assert.doesNotMatch(guest.run('ps -eo args'), /pools\/hung/);
    }
    await eventually('an answer', 300_000, async () => assert((await driver.observe(pool, signal)).exists));
  });

  it('refuses a mount that is unsafe for writes or locks, and a kernel that reacquires lost locks', async () => {
    const withOptions = (name: string, ...mountOptions: string[]) =>
      create(describePool(name, { ...nfs, mountOptions })());
    await assert.rejects(withOptions('unsafe', 'vers=4.0'), /option vers=4\.0/);
    // The API refuses these, but /etc/nfsmount.conf can add them.
    await withOptions('overridden', 'soft', 'local_lock=all');
    assert.match(guest.run('grep overridden /proc/mounts'), /,hard,.*,local_lock=none,/);
    guest.run('echo Y >/sys/module/nfs/parameters/recover_lost_locks');
    await assert.rejects(create(describePool('unsafe', nfs)()), /recover_lost_locks is on/);
    const { driver, pool } = describePool('restart', nfs)();
    assert.match(String((await driver.measure(pool, signal)).health?.faults), /recover_lost_locks is on/);
    guest.run('echo N >/sys/module/nfs/parameters/recover_lost_locks');
    assert.doesNotMatch(guest.run('cat /proc/mounts'), /unsafe/);
  });

  it('explains an export that is missing or read-only', async () => {
    await assert.rejects(
      create(describePool('typo', { ...nfs, path: '/typo' })()),
      /No such file.*exports it/,
    );
    await assert.rejects(create(describePool('root', { ...nfs, path: '/' })()), /export it read-write/);
  });
});
