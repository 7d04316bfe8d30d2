import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chownSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { apiError } from '../../../src/api/api-error.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { StorageDriver, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { readOffer, type VolumeSource } from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { describeIncremental } from '../../support/contracts/incremental-contract.ts';
import {
  describeTransfer,
  received,
  runInVolume,
  sent,
  sourceOf,
  transferOnce,
  type TransferEnd,
} from '../../support/contracts/transfer-contract.ts';
import { cases, describeTree, describeWholeDisk } from '../../support/contracts/whole-disk-contract.ts';
import { mountSmallDisk } from '../../support/disks/small-disk.ts';
import { elapse } from '../../support/elapse.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;
const mib = 1024 * 1024;
const drivers = ['dir', 'btrfs'] as const;

describe('host: hostagent: transfers', function () {
  this.timeout(120_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  const ends = new Map<string, TransferEnd>();
  const end = (side: 'from' | 'to', driver: StorageDriver['name']): TransferEnd =>
    ends.get(`${side}-${driver}`) ?? assert.fail();

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('transfer');
    host = await createHost({
      commands: broker,
      clock: systemClock,
      dataDir: test.dataDir,
    });
    const { places, storage } = host;
    for (const driver of drivers.map((name) => storage[name])) {
      for (const name of [`from-${driver.name}`, `to-${driver.name}`]) {
        const pool = { name, uid: crypto.randomUUID(), source: driver.defaultSource(places.pools, name) };
        await driver.apply(pool, { action: 'createPool', sizeBytes: 512 * mib }, signal);
        ends.set(name, { driver, pool });
      }
    }
  });
  after(() => {
    broker.close();
    test.dispose();
  });

  for (const from of drivers) {
    for (const to of drivers)
      describeTransfer(
        `${from} to ${to}`,
        () => end('from', from),
        () => end('to', to),
      );
  }

  describeWholeDisk(
    'dir',
    () => end('from', 'dir'),
    () => end('to', 'dir'),
  );
  describeWholeDisk(
    'btrfs',
    () => end('from', 'btrfs'),
    () => end('to', 'btrfs'),
  );

  for (const driver of drivers)
    describeIncremental(
      driver,
      () => end('from', driver),
      () => end('to', driver),
      Number(process.env['MUSTER_ROUNDS'] ?? 3),
    );

  async function prepare(fromDriver: StorageDriver['name'], toDriver: StorageDriver['name'], script: string) {
    const from = end('from', fromDriver);
    const to = end('to', toDriver);
    await from.driver.apply(
      from.pool,
      { action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' }, isShared: true } },
      signal,
    );
    await runInVolume(from, sent, script);
    return {
      from,
      to,
      countVolumes: async () => (await to.driver.observe(to.pool, signal)).volumes.length,
      async [Symbol.asyncDispose]() {
        await from.driver.apply(from.pool, { action: 'deleteVolume', name: sent }, signal);
        await to.driver.apply(to.pool, { action: 'deleteVolume', name: received }, signal);
      },
    };
  }

  it("sends files no faster than the sender's pool allows", async () => {
    await using pair = await prepare('dir', 'dir', `head -c ${2 * mib} /dev/urandom >large`);
    const pool = { ...pair.from.pool, settings: { rsyncKiBPerSecond: 1_024 } };
    const startedMs = performance.now();
    await transferOnce({ ...pair.from, pool }, pair.to, false);
    assert(performance.now() - startedMs > 1_500);
  });

  for (const driver of drivers) {
    it(`${driver} does not publish an interrupted transfer, and resumes it`, async () => {
      const write = `head -c ${4 * mib} /dev/urandom >large`;
      await using pair = await prepare(driver, driver, write);
      const { from, to } = pair;
      await from.driver.apply(
        from.pool,
        { action: 'createSnapshot', volume: sent, snapshot: 'first' },
        signal,
      );
      await runInVolume(from, sent, write);
      const cut = (chunk: Buffer, bytes: number): Buffer =>
        bytes > 7 * mib ? assert.fail('the cable is pulled') : chunk;
      await assert.rejects(transferOnce(from, to, false, cut), /the cable is pulled/);
      assert.equal(await pair.countVolumes(), 0);
      const bytes = await transferOnce(from, to, false);
      // Files go on in their middle, a stream at its beginning.
      assert(bytes < (driver === 'dir' ? 3.5 : 4.5) * mib, `${bytes} bytes`);
      assert.equal(
        await runInVolume(to, received, 'cksum large'),
        await runInVolume(from, sent, 'cksum large'),
      );
    });

    it(`${driver} detects bytes that were corrupted in transit`, async () => {
      await using pair = await prepare(driver, driver, 'echo pay 100 to Alice >letter');
      const forge = (chunk: Buffer): Buffer =>
        Buffer.from(chunk.toString('latin1').replace('pay 100', 'pay 900'), 'latin1');
      await assert.rejects(transferOnce(pair.from, pair.to, false, forge), /failed verification|crc/i);
      assert.equal(await pair.countVolumes(), 0);
    });
  }

  it('flushes an early pass of btrfs streams, so that the last one does not write its data', async () => {
    await using pair = await prepare('btrfs', 'btrfs', `head -c ${4 * mib} /dev/urandom >early`);
    await transferOnce(pair.from, pair.to, true);
    const mounted = join(host.places.pools, pair.to.pool.name);
    const find = [mounted, '-name', 'early', '-exec', 'filefrag', '-v', '{}', '+'];
    const extents = execFileSync('find', find, { encoding: 'utf8' });
    assert.match(extents, /extents? found/);
    assert.doesNotMatch(extents, /delalloc/);
  });

  it('reads no hole of a VM’s disk, and sends only the blocks that have changed', async () => {
    const write = (atMib: number, bytes: number): string =>
      `head -c ${bytes} /dev/urandom | dd of=root.img bs=1M seek=${atMib} conv=notrunc status=none`;
    const far = 4 * mib; // 4 TiB, which nobody reads in time
    const report = `stat -c '%s %y %a %u' root.img; head -c 9M root.img | cksum; tail -c 9M root.img | cksum`;
    await using pair = await prepare(
      'dir',
      'btrfs',
      `${write(0, 4 * mib)}; ${write(far, mib + 7)}; chown 5 root.img`,
    );
    const { from, to } = pair;
    await from.driver.apply(from.pool, { action: 'createSnapshot', volume: sent, snapshot: 's' }, signal);
    const first = await runInVolume(from, sent, report);
    await transferOnce(from, to, true);
    await runInVolume(
      from,
      sent,
      `touch -r root.img was; ${write(1, 10)}; ${write(7, 10)}; fallocate -p -o 2M -l 1M root.img
      truncate -s -100000 root.img; touch -r was root.img`,
    );
    const bytes = await transferOnce(from, to, false);
    assert(bytes < mib / 4, `${bytes} bytes`);
    assert.equal(await runInVolume(to, received, report), await runInVolume(from, sent, report));
    await to.driver.apply(to.pool, { action: 'restoreSnapshot', volume: received, snapshot: 's' }, signal);
    assert.equal(await runInVolume(to, received, report), first);
  });

  it('detects a disk block that was corrupted in transit', async () => {
    await using pair = await prepare('dir', 'dir', 'echo pay 100 >root.img');
    const forge = (chunk: Buffer): Buffer =>
      Buffer.from(chunk.toString('latin1').replace('pay 1', 'pay 9'), 'latin1');
    await assert.rejects(transferOnce(pair.from, pair.to, false, forge), /a block failed verification/);
  });

  it('neither reads nor writes through a link that is named like a disk', async () => {
    const secret = join(test.dataDir, 'secret');
    writeFileSync(secret, 'of the host');
    await using pair = await prepare('dir', 'dir', `ln -s ${secret} root.img`);
    const { from, to } = pair;
    await transferOnce(from, to, false, (chunk) =>
      chunk.includes('of the host') ? assert.fail('it was read') : chunk,
    );
    assert.equal(await runInVolume(to, received, 'readlink root.img'), `${secret}\n`);
    await runInVolume(from, sent, 'rm root.img; echo own >root.img');
    await transferOnce(from, to, false);
    assert.deepEqual(
      [await runInVolume(to, received, 'cat root.img'), readFileSync(secret, 'utf8')],
      ['own\n', 'of the host'],
    );
  });

  it('transfers nested subvolumes, which a btrfs send stream omits', async () => {
    await using pair = await prepare(
      'btrfs',
      'btrfs',
      'btrfs subvolume create inner; echo kept >inner/letter',
    );
    await transferOnce(pair.from, pair.to, false);
    assert.equal(await runInVolume(pair.to, received, 'cat inner/letter; stat -c %i inner'), 'kept\n256\n');
  });

  for (const link of ['ln top/plain third', ':'])
    it(`captures in a dir pool each change between the first pass and the freeze, ${link === ':' ? 'without' : 'with'} a new hard link`, async () => {
      const fill = `${cases[0]?.script} mkdir tree gone linked; touch tree/a gone/a linked/a file; echo old | tee same >moved; yes | head -c 5M | tee large shorter >sparse`;
      const change = `touch -r same stamp; echo new >same; touch -r stamp same; mv moved tree/a; echo new | dd of=large conv=notrunc status=none
      truncate -s 4500K shorter; fallocate -p -l 1M sparse; truncate -s 9M sparse; echo end >>sparse; chmod u+s large
      rm -r gone file linked top/link; mkdir file top/link; touch file/a gone top/link/a; ln -s tree linked; ${link}; chmod 700 tree`;
      await using pair = await prepare('dir', 'dir', fill);
      const { driver, pool } = pair.from;
      // Recent files are always copied again.
      await elapse(5_100, 'expiry');
      const writers = {
        wantsPrecopy: true,
        async pause(fix: () => Promise<void>) {
          await runInVolume(pair.from, sent, change);
          const identify = () => runAsHostRoot(pool.source, "stat -c '%i %w' */.new-*/rootfs/large");
          const first = identify();
          await fix();
          assert.equal(identify(), first, 'a large file is patched in place');
        },
      };
      await driver.apply(pool, { action: 'createSnapshot', volume: sent, snapshot: 's', writers }, signal);
      const read = () =>
        runInVolume(pair.from, sent, `${describeTree} cksum same large shorter sparse tree/a`);
      const frozen = await read();
      await runInVolume(pair.from, sent, 'find . -mindepth 1 -delete');
      await driver.apply(pool, { action: 'restoreSnapshot', volume: sent, snapshot: 's' }, signal);
      assert.equal(await read(), frozen);
    });

  it('replaces TPM state from a stream in a later transfer of files', async () => {
    await using pair = await prepare('btrfs', 'btrfs', 'echo old >../tpm-1');
    const { from, to } = pair;
    const { volumes } = await from.driver.observe(from.pool, signal);
    const state = join(volumes[0]?.rootfs ?? assert.fail(), '..', 'tpm-1');
    chownSync(state, 1_000_000, 1_000_000);
    await transferOnce(from, to, false);
    writeFileSync(state, 'new');
    await runInVolume(from, sent, 'btrfs subvolume create inner');
    await transferOnce(from, to, false);
    assert.equal(await runInVolume(to, received, 'cat ../tpm-1'), 'new');
  });

  for (const isChanging of [true, false]) {
    it(`reports in the first pass of a ${isChanging ? 'running' : 'stopped'} instance whether a dir pool can enforce the size`, async () => {
      await using pair = await prepare('dir', 'dir', 'echo some >file');
      const { from, to } = pair;
      const evaluate = (work: Promise<unknown>) =>
        work.then(
          () => 'can',
          (error: unknown) => (isHostError(error, 'NotSupported') ? 'cannot' : error),
        );
      const source = sourceOf(from);
      const pass = { volume: received, source, offer: await readOffer(source, signal), tag: 'test' };
      // Both pools lie on the file system of this machine, which may have project quotas.
      assert.equal(
        await evaluate(
          to.driver.receive(to.pool, { ...pass, isChanging, isLimited: true }, signal, () => undefined),
        ),
        await evaluate(
          from.driver.apply(from.pool, { action: 'limitVolume', name: sent, sizeBytes: mib }, signal),
        ),
      );
    });
  }

  /** As a privileged container runs it. */
  function runAsHostRoot(rootfs: string, script: string): string {
    return execFileSync('sh', ['-ec', script], { cwd: rootfs, encoding: 'utf8' });
  }

  const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);

  async function findRootfs({ driver, pool }: TransferEnd, volume: string): Promise<string> {
    const { volumes } = await driver.observe(pool, signal);
    return volumes.find(({ name }) => name === volume)?.rootfs ?? assert.fail();
  }

  it('refuses to send privileged files to an older peer that skips the file check, but receives from it', async () => {
    await using pair = await prepare('dir', 'dir', 'echo kept >f');
    const { from, to } = pair;
    const source: VolumeSource = (call, ...rest) => {
      if (call.kind === 'survey') throw apiError('BadRequest', 'this release does not know its kind');
      return sourceOf(from)(call, ...rest);
    };
    const pass = { volume: received, source, offer: await readOffer(source, signal), tag: 'test' };
    const receive = () => to.driver.receive(to.pool, { ...pass, isChanging: false }, signal, () => undefined);
    await receive();
    assert.equal(await runInVolume(to, received, 'cat f'), 'kept\n');
    runAsHostRoot(await findRootfs(from, sent), 'chown 200000 f');
    await assert.rejects(receive(), /ID 200000, which the target cannot receive; upgrade it first/);
  });

  it('refuses a path of more than 65,536 bytes while the instance still runs', async () => {
    const bury = `mkdir d; n=$(printf %0250d 0); p=$n/$n/$n/$n/$n/$n/$n/$n/$n/$n
      for i in $(seq 27); do mkdir -p up/$p; mv d up/$p; mv up d; done`;
    await using pair = await prepare('dir', 'dir', bury);
    await assert.rejects(transferOnce(pair.from, pair.to, true), {
      code: 'NotSupported',
      message: /cannot copy \/d\/000.*longer than 65,536 bytes/,
    });
  });

  it('adopts a directory, but none with an attribute that would be lost', async () => {
    await using pair = await prepare('dir', 'dir', 'echo kept >f');
    const { from, to } = pair;
    await apply(to, { action: 'createVolume', volume: { name: received, from: { kind: 'nothing' } } });
    const directory = await findRootfs(from, sent);
    const rootfs = await findRootfs(to, received);
    const filling = {
      pid: process.pid,
      directory,
      base: 0,
      pass: 'last',
      rootfs,
      isDisk: false,
    } as const;
    const fill = host.fill ?? assert.fail();
    await fill(filling, () => undefined, signal);
    assert.equal(await runInVolume(to, received, 'cat f'), 'kept\n');
    runAsHostRoot(directory, 'setfattr -n trusted.note -v hi f');
    await assert.rejects(
      fill(filling, () => undefined, signal),
      /cannot copy \/f: .* trusted.note/,
    );
  });

  it('copies no host file when a directory is replaced by a symlink during the transfer', async () => {
    await using pair = await prepare('dir', 'dir', 'mkdir own; cd own; ls /usr/bin | xargs touch');
    const { driver, pool } = pair.from;
    const ownOf = (entry: string): string => join(pool.source, 'instances', entry, 'rootfs', 'own');
    const copying = driver.apply(pool, { action: 'createSnapshot', volume: sent, snapshot: 's' }, signal);
    const hasBegun = (directory: string): boolean => existsSync(join(ownOf(directory), '['));
    while (![`.new-${sent}@s`, `${sent}@s`].some(hasBegun)) await Promise.race([copying, setImmediate()]);
    renameSync(ownOf(sent), `${ownOf(sent)}.away`);
    symlinkSync('/usr/bin', ownOf(sent));
    await copying;
    const copy = ownOf(`${sent}@s`);
    assert.equal(readdirSync(copy).filter((name) => lstatSync(join(copy, name)).size > 0).length, 0);
  });

  it('sends a volume although another volume has hostile subvolumes, and deletes those subvolumes', async () => {
    await using pair = await prepare('btrfs', 'btrfs', 'echo kept >letter');
    const { driver, pool } = pair.from;
    const volume = { name: 'other_hostile_1', from: { kind: 'nothing' } } as const;
    await driver.apply(pool, { action: 'createVolume', volume }, signal);
    // One inside a read-only one, below a path that is longer than any system call takes.
    const bury = `
      mkdir top; btrfs subvolume create top/outer; btrfs subvolume create top/outer/inner
      btrfs property set -ts top/outer ro true
      for _ in $(seq 20); do mkdir next; mv top next/${'x'.repeat(250)}; mv next top; done`;
    await runInVolume(pair.from, volume.name, bury);
    await transferOnce(pair.from, pair.to, false);
    assert.equal(await runInVolume(pair.to, received, 'cat letter'), 'kept\n');
    await driver.apply(pool, { action: 'deleteVolume', name: volume.name }, signal);
    assert.equal((await driver.observe(pool, signal)).hasLeftovers, false);
  });

  it('reports when the pool is full', async () => {
    await using pair = await prepare('dir', 'dir', `yes | head -c ${4 * mib} >large`);
    const pool = { name: 'small', uid: 'small', source: join(test.dataDir, 'small') };
    const { driver } = pair.to;
    await mountSmallDisk(pool.source, 1);
    await driver.apply(pool, { action: 'createPool' }, signal);
    await assert.rejects(transferOnce(pair.from, { driver, pool }, false), (error) =>
      isHostError(error, 'NoSpace'),
    );
    assert.deepEqual((await driver.observe(pool, signal)).volumes, []);
  });
});
