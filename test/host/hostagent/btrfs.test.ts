import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { mkfsBtrfs } from '../../../src/base/mkfs-btrfs.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import { canUseDirectIo } from '../../../src/hostagent/instance/qemu/can-use-direct-io.ts';
import { createBtrfsDisks } from '../../../src/hostagent/storage/btrfs/btrfs-disks.ts';
import type { PoolRef, StorageDriver, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { createPoolFiles } from '../../../src/hostagent/storage/pool-files.ts';
import { createSpaceReader } from '../../../src/hostagent/storage/space-reader.ts';
import { eventually } from '../../support/eventually.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;
const sizeBytes = 256 * 1024 * 1024;
const run = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim();

describe('host: hostagent: a btrfs pool and its backing storage', function () {
  this.timeout(60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let driver: StorageDriver;
  let pools = '';
  const bystanders: ChildProcess[] = [];
  const apply = async (pool: PoolRef, ...steps: readonly StorageStep[]): Promise<void> => {
    for (const step of steps) await driver.apply(pool, step, signal);
  };
  const build = (name: string, source = join(pools, `${name}.img`)): PoolRef => ({
    name,
    source,
    uid: crypto.randomUUID(),
  });
  const create = { action: 'createPool', sizeBytes } as const;
  const remove = { action: 'deletePool' } as const;
  const createVolume = (name: string): StorageStep => {
    const image = { path: test.image, compression: 'xz' } as const;
    return {
      action: 'createVolume',
      volume: { name, from: { kind: 'image', digest: `sha256:${'a'.repeat(64)}`, image } },
    };
  };
  const observe = (pool: PoolRef) => driver.observe(pool, signal);
  const isInUse = (error: unknown): boolean => isHostError(error, 'InUse');

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('btrfs');
    const { dataDir } = test;
    const host = await createHost({ commands: broker, clock: systemClock, dataDir });
    driver = host.storage.btrfs;
    pools = host.places.pools;
  });
  after(() => {
    for (const bystander of bystanders) bystander.kill();
    broker.close();
    test.dispose();
  });

  it('is mounted again with all its volumes after the host was started', async () => {
    const pool = build('kept');
    await apply(pool, create, createVolume('default_web_1'));
    run('umount', join(pools, 'kept'));
    assert.equal((await observe(pool)).exists, false);
    await apply(pool, { action: 'openPool' }, { action: 'openPool' });
    assert.deepEqual(
      (await observe(pool)).volumes.map(({ name }) => name),
      ['default_web_1'],
    );
    await apply(pool, { action: 'deleteVolume', name: 'default_web_1' }, remove);
    assert(!existsSync(pool.source));
  });

  it('gives disks no copy-on-write, so that QEMU can bypass the page cache, unless it compresses', async () => {
    const pool = build('nocow');
    const isDirect = async (name: string, disk?: { diskBytes: number }): Promise<boolean> => {
      const grow = { action: 'growDisk', name, sizeBytes: 4096 } as const;
      await apply(pool, { action: 'createVolume', volume: { name, from: { kind: 'nothing' }, disk } }, grow);
      const answer = await canUseDirectIo(
        broker,
        join(pools, 'nocow/instances', name, 'rootfs/root.img'),
        signal,
      );
      await apply(pool, { action: 'deleteVolume', name });
      return answer;
    };
    await apply(pool, create);
    assert.equal(await isDirect('default_new_1', { diskBytes: 4096 }), true);
    assert.equal(await isDirect('default_old_1'), false);
    run('mount', '-o', 'remount,compress=zstd', join(pools, 'nocow'));
    assert.equal(await isDirect('default_packed_1', { diskBytes: 4096 }), false);
    await apply(pool, remove);
  });

  it("is created in a file although another mount's server has died", async () => {
    // In a namespace of its own: other tests run mkfs.btrfs meanwhile.
    const script = `
      mkdir behind served dead; truncate -s 8M behind/disk; mkfs.ext4 -q behind/disk >/dev/null
      bindfs -f -o attr_timeout=0,entry_timeout=0 behind served &
      until [ -e served/disk ]; do kill -0 $!; sleep 0.05; done
      mount -o loop,ro served/disk dead; kill -KILL $!; wait; echo; exec cat`;
    const holder = spawn('unshare', ['--mount', 'sh', '-ec', script], { cwd: test.dataDir });
    try {
      await once(holder.stdout, 'data');
      const files = createPoolFiles(broker);
      const enter = ['--mount', `--target=${holder.pid}`];
      const disks = createBtrfsDisks({
        ...files,
        run: (program, args, ...rest) => files.run('nsenter', [...enter, program, ...args], ...rest),
      });
      await disks.make(build('alive'), join(pools, 'alive'), sizeBytes, signal);
      assert.equal(run('nsenter', ...enter, 'stat', '-fc%T', join(pools, 'alive')), 'btrfs');
    } finally {
      holder.kill();
    }
  });

  const notices = {
    write: (pool: PoolRef) => assert.rejects(apply(pool, createVolume('default_web_2'))),
    look: (pool: PoolRef) => driver.measure(pool, signal),
  };
  for (const [occasion, notice] of Object.entries(notices))
    it(`is remounted after a ${occasion}, if a full backing disk has made it read-only`, async () => {
      const below = join(test.dataDir, `below-${occasion}`);
      mkdirSync(below);
      run('mount', '-t', 'tmpfs', '-o', 'size=320m', 'tmpfs', below);
      const pool = {
        ...build('starved', join(below, 'starved.img')),
        settings: { btrfs: { preallocate: false } },
      };
      await apply(pool, create, createVolume('default_web_1'));
      run('sync', '-f', join(pools, 'starved'));
      // As any service that has begun meanwhile with mounts of its own.
      const bystander = spawn('unshare', ['--mount', 'sh', '-c', 'echo; exec cat']);
      bystanders.push(bystander);
      await once(bystander.stdout, 'data');
      const running = join(test.dataDir, 'running');
      run('mount', '--mkdir', '--bind', join(pools, 'starved', 'instances', 'default_web_1'), running);
      const starve = `cat /dev/zero >"$0/filler"; cd "$1"
      for one in $(seq 50); do seq 100000 >$one; sync -f .; [ -w . ] || exit 0; done; exit 1`;
      run('sh', '-c', `(${starve}) 2>/dev/null`, below, join(pools, 'starved', 'instances', 'default_web_1'));
      await assert.rejects(apply(pool, createVolume('default_web_2')));
      assert(existsSync(join(pools, 'starved', 'instances')), 'it stays readable while there is no room');
      assert.match((await driver.measure(pool, signal)).health?.faults?.[0] ?? '', /is read-only/);
      rmSync(join(below, 'filler'));
      await notice(pool);
      await assert.rejects(apply(pool, { action: 'openPool' }), /is still in use.*stop the instances/);
      run('umount', running);
      rmdirSync(running);
      // As the agent tries again: a container of another test that starts just now has a copy of that mount.
      await eventually('a new mount', 10_000, () => apply(pool, { action: 'openPool' }));
      await apply(pool, { action: 'removeLeftovers' }, createVolume('default_web_2'));
      const names = (await observe(pool)).volumes.map(({ name }) => name).toSorted();
      assert.deepEqual(names, ['default_web_1', 'default_web_2']);
      await apply(pool, ...names.map((name) => ({ action: 'deleteVolume', name }) as const), remove);
      run('umount', '--lazy', below);
    });

  it('keeps working on a full backing disk, because its file is preallocated', async () => {
    const below = join(test.dataDir, 'ext4');
    mkdirSync(below);
    run('mkfs.ext4', '-q', '-m', '0', `${below}.disk`, '800M');
    run('mount', '-o', 'loop', `${below}.disk`, below);
    const pool = build('fed', join(below, 'fed.img'));
    const tooMuch = /allocating \S+ for pool fed at \S+: \d+ MiB are free/;
    await assert.rejects(apply(pool, { ...create, sizeBytes: 3 * sizeBytes }), tooMuch);
    run('fallocate', `--length=${sizeBytes}`, `${pool.source}.new-${pool.uid}`); // as a kill leaves it
    await apply(pool, create, createVolume('default_web_1'));
    await assert.rejects(async () => driver.grow?.(pool, 3 * sizeBytes, signal), tooMuch);
    await driver.grow?.(pool, 1.5 * sizeBytes, signal);
    const { size, blocks } = statSync(pool.source);
    assert.deepEqual([size, blocks * 512 >= size], [1.5 * sizeBytes, true]);
    assert.doesNotMatch(run('findmnt', '--output', 'OPTIONS', join(pools, 'fed')), /\bdiscard/);

    const starve = `cat /dev/zero >"$0/filler" 2>/dev/null; cd "$1"
      for one in $(seq 50); do seq 100000 >$one && sync -f . || exit; done`;
    run('sh', '-c', starve, below, join(pools, 'fed', 'instances', 'default_web_1'));
    await apply(pool, { action: 'deleteVolume', name: 'default_web_1' }, remove);
    run('umount', '--lazy', below);
  });

  it('fills the holes of a sparse file at its next mount', async () => {
    const pool = build('holey');
    const isFilled = (): boolean => statSync(pool.source).blocks * 512 >= sizeBytes;
    await apply({ ...pool, settings: { btrfs: { preallocate: false } } }, create);
    assert(!isFilled());
    run('umount', join(pools, 'holey'));
    await apply(pool, create);
    assert(isFilled());
    await apply(pool, remove);
  });

  it('lets only one of two concurrent pools preallocate the same free space', async () => {
    const below = join(test.dataDir, 'narrow');
    run('mount', '--mkdir', '-t', 'tmpfs', '-o', 'size=600m', 'tmpfs', below);
    const settings = { btrfs: { preallocate: true } };
    const both = ['one', 'two'].map((name) => ({ ...build(name, join(below, `${name}.img`)), settings }));
    const ends = await Promise.allSettled(both.map((pool) => apply(pool, create)));
    assert.deepEqual(ends.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected']);
    for (const pool of both) await apply(pool, remove);
    run('umount', '--lazy', below);
  });

  it('reports its minimum size', async () => {
    await assert.rejects(
      apply(build('tiny'), { ...create, sizeBytes: 2 ** 20 }),
      /needs a size of at least 256MiB/,
    );
  });

  it("is not recreated when its file is gone, and does not use another pool's file", async () => {
    const pool = build('gone');
    const other = build('other');
    await apply(pool, create);
    await apply(other, create);
    run('umount', join(pools, 'gone'), join(pools, 'other'));
    renameSync(pool.source, `${pool.source}.away`);
    renameSync(other.source, pool.source);
    await apply(pool, { action: 'openPool' });
    assert.equal((await observe(pool)).exists, false);
    await apply(pool, remove);
    assert(existsSync(pool.source), 'a file of somebody else was deleted');
    await assert.rejects(apply(pool, create), isInUse);
    renameSync(pool.source, other.source);
    renameSync(`${pool.source}.away`, pool.source);
    await apply(pool, remove);
    await apply(other, remove);
  });

  it('completes a partly created loop file', async () => {
    const pool = build('half');
    const draft = `${pool.source}.new-${pool.uid}`;
    for (const steps of [[create, remove], [remove]]) {
      writeFileSync(draft, 'cut off');
      await apply(pool, ...steps);
      assert.deepEqual([existsSync(pool.source), existsSync(draft)], [false, false]);
    }
  });

  it('does not touch an unrelated file next to its loop file', async () => {
    const pool = build('beside');
    writeFileSync(`${pool.source}.new`, 'not ours');
    await apply(pool, create, remove);
    assert.equal(readFileSync(`${pool.source}.new`, 'utf8'), 'not ours');
  });

  it('deletes a volume that is a plain directory, as one from a backup is', async () => {
    const pool = build('plain');
    await apply(pool, create);
    mkdirSync(join(pools, 'plain/instances/default_web_1/rootfs'), { recursive: true });
    await apply(pool, { action: 'deleteVolume', name: 'default_web_1' });
    assert.equal((await observe(pool)).hasLeftovers, false);
    await apply(pool, remove);
  });

  it('does not report a volume as deleted while the kernel still holds it', async () => {
    const pool = build('held');
    await apply(pool, create, createVolume('default_web_1'));
    run('btrfs', 'subvolume', 'set-default', join(pools, 'held/instances/default_web_1'));
    await assert.rejects(apply(pool, { action: 'deleteVolume', name: 'default_web_1' }), /cannot remove/);
    run('btrfs', 'subvolume', 'set-default', '5', join(pools, 'held'));
    await apply(pool, remove);
  });

  // Debian 13's kernel sees to that by itself, Debian 12's does not.
  it('leaves no quota group of a volume that is deleted', async () => {
    const pool = build('groups');
    const place = join(pools, 'groups');
    const name = 'default_web_1';
    await apply(pool, create, createVolume(name), { action: 'limitVolume', name, sizeBytes });
    const group = `0/${run('btrfs', 'inspect-internal', 'rootid', join(place, 'instances', name))} `;
    const hasGroup = () => run('btrfs', 'qgroup', 'show', '--sync', place).includes(group);
    assert(hasGroup());
    await apply(pool, { action: 'deleteVolume', name });
    await eventually('its group to go', 40_000, () => {
      assert(!hasGroup());
      return Promise.resolve();
    });
    await apply(pool, remove);
  });

  it("reports a volume's usage once any limit is set, and none for a directory in it", async () => {
    const pool = build('space');
    const place = join(pools, 'space');
    const name = 'default_web_1';
    const mebibyte = 1024 * 1024;
    await apply(pool, create, createVolume(name), createVolume('default_web_2'));
    const [limited = '', free = ''] = [name, 'default_web_2'].map((one) =>
      join(place, 'instances', one, 'rootfs'),
    );
    const read = () => createSpaceReader(broker, systemClock)([limited, free, join(limited, 'bin')]);
    assert.equal((await read()).size, 0);
    await apply(pool, { action: 'limitVolume', name, sizeBytes: 50 * mebibyte });
    writeFileSync(join(limited, 'data'), Buffer.alloc(20 * mebibyte));
    run('sync', '--file-system', place);
    const spaces = await read();
    assert.deepEqual([...spaces.keys()], [limited, free]);
    const [own = assert.fail(), other = assert.fail()] = spaces.values();
    assert.equal(Math.round((own.usedBytes - other.usedBytes) / mebibyte), 20);
    assert.deepEqual([own.sizeBytes, own.usedBytes + own.availableBytes], [50 * mebibyte, 50 * mebibyte]);
    assert(other.sizeBytes > 50 * mebibyte && other.sizeBytes < sizeBytes);
    await apply(
      pool,
      { action: 'deleteVolume', name },
      { action: 'deleteVolume', name: 'default_web_2' },
      remove,
    );
  });

  it('unpacks an image once, and keeps its volumes after the image is removed', async () => {
    const pool = build('clones');
    await apply(pool, create, createVolume('default_web_1'));
    renameSync(test.image, `${test.image}.away`);
    await apply(pool, createVolume('default_web_2'));
    renameSync(`${test.image}.away`, test.image);
    const { images, volumes } = await observe(pool);
    assert.deepEqual([images, volumes.length], [[`sha256:${'a'.repeat(64)}`], 2]);
    assert(existsSync(join(volumes[1]?.rootfs ?? '', 'bin', 'busybox')));
    await apply(pool, ...volumes.map(({ name }) => ({ action: 'deleteVolume', name }) as const), remove);
  });

  it('stops unpacking an image at the size of its disk, and leaves no limit on one that fits', async () => {
    const pool = build('bomb');
    const path = join(pools, 'bomb.tar.gz');
    await apply(pool, create);
    const pack =
      'cd "$(mktemp -d)"; mkdir rootfs; head -c 40M /dev/zero >rootfs/a; tar -czf "$0" rootfs; rm -r "$PWD"';
    run('sh', '-ec', pack, path);
    const unpackWithin = (mib: number): StorageStep => {
      const image = { path, compression: 'gzip', maxBytes: mib * 1024 ** 2 } as const;
      const from = { kind: 'image', digest: `sha256:${'b'.repeat(64)}`, image } as const;
      return { action: 'createVolume', volume: { name: 'default_bomb_1', from } };
    };
    await assert.rejects(
      apply(pool, unpackWithin(8)),
      /needs more than the 8.0MiB that the size of the disk allows/,
    );
    const { images, volumes } = await observe(pool);
    assert.deepEqual([images, volumes], [[], []]);
    await apply(pool, unpackWithin(50));
    const [{ rootfs } = assert.fail()] = (await observe(pool)).volumes;
    run('dd', 'if=/dev/zero', `of=${join(rootfs, 'b')}`, 'bs=1M', 'count=20', 'conv=fsync', 'status=none');
    await apply(pool, { action: 'deleteVolume', name: 'default_bomb_1' });
    // The pool has cached the image by now.
    await assert.rejects(apply(pool, unpackWithin(8)), /needs more than the 8.0MiB/);
    await apply(pool, remove);
  });

  it('preserves and restores nested subvolumes, and deletes them with their volume', async () => {
    const pool = build('nested');
    const web = { volume: 'default_web_1', snapshot: 'a' };
    await apply(pool, create, createVolume('default_web_1'));
    const rootfs = (await observe(pool)).volumes[0]?.rootfs ?? '';
    const letters = ['srv/one', 'srv/deeper/two', 'srv/deeper/closed/three', 'home/four'];
    for (const directory of ['srv', 'srv/deeper', 'srv/deeper/closed', 'home'])
      run('btrfs', 'subvolume', 'create', join(rootfs, directory));
    for (const letter of letters) writeFileSync(join(rootfs, letter), letter);
    run('btrfs', 'property', 'set', '-ts', join(rootfs, 'srv/deeper/closed'), 'ro', 'true');
    await apply(pool, { action: 'createSnapshot', ...web });
    for (const letter of [letters[0], letters[1], letters[3]]) writeFileSync(join(rootfs, letter ?? ''), 'x');
    run('btrfs', 'subvolume', 'delete', join(rootfs, 'srv/deeper/closed'));
    await apply(pool, { action: 'restoreSnapshot', ...web });
    assert.deepEqual(
      letters.map((letter) => readFileSync(join(rootfs, letter), 'utf8')),
      letters,
    );
    assert.equal(run('btrfs', 'property', 'get', '-ts', join(rootfs, 'srv/deeper/closed'), 'ro'), 'ro=true');
    await apply(pool, { action: 'deleteVolume', name: 'default_web_1' });
    assert.deepEqual((await observe(pool)).snapshots, []);
    await apply(pool, remove);
  });

  it('refuses a directory that is not on btrfs, and takes one that is', async () => {
    const ground = build('ground');
    await apply(ground, create);
    const pool = build('folder', join(pools, 'ground', 'mine'));
    await apply(pool, create, createVolume('default_web_1'));
    assert.equal((await observe(pool)).volumes.length, 1);
    await apply(pool, { action: 'deleteVolume', name: 'default_web_1' }, remove);
    await apply(ground, remove);
    // The kernel's own files are on no disk at all.
    await assert.rejects(apply(build('proc', '/proc/sys'), create), /is on proc, not on btrfs/);
  });

  describe('a btrfs pool on a block device', () => {
    let disk = '';
    const file = (): string => join(test.dataDir, 'disk');

    before(() => {
      mkdirSync(test.dataDir, { recursive: true });
      run('truncate', '--size', `${sizeBytes}`, file());
      disk = run('losetup', '--find', '--show', file());
    });
    after(() => {
      run('losetup', '--detach', disk);
      rmSync(file());
    });

    it('leaves a disk alone that has any content, recognized or not', async () => {
      const pool = build('disk', disk);
      run('mkfs.ext4', '-q', disk);
      await assert.rejects(apply(pool, create), /it contains ext4/);
      run('wipefs', '--all', '--quiet', disk);
      await assert.rejects(apply(pool, create), /it is not empty/);
      run('dd', 'if=/dev/zero', `of=${disk}`, 'bs=1M', 'count=4', 'status=none');
    });

    it('formats an empty disk, finds it by its content, and wipes it on deletion', async () => {
      const pool = build('disk', `/dev/shm/muster-disk-${process.pid}`);
      run('ln', '-s', disk, pool.source);
      await apply(pool, create, createVolume('default_web_1')).finally(() => rmSync(pool.source));
      // It has lost its name, as when another disk was taken out before the host was started.
      run('umount', join(pools, 'disk'));
      await apply(pool, { action: 'openPool' });
      assert.equal((await observe(pool)).volumes.length, 1);
      await apply(pool, { action: 'deleteVolume', name: 'default_web_1' }, remove);
      assert.equal(run('wipefs', disk), '');
      await apply(build('next', disk), create, remove);
    });

    it("does not mistake another member's disk of the same pool for the local disk", async () => {
      const pool = build('disk', disk);
      await apply(pool, create);
      run('umount', join(pools, 'disk'));
      const others = { ...pool, source: '/dev/nonexistent' };
      await apply(others, { action: 'openPool' });
      assert.equal((await observe(others)).exists, false);
      await apply(pool, remove);
    });

    it('wipes the disk although a starting container has held it briefly', async () => {
      const pool = build('disk', disk);
      await apply(pool, create);
      const holder = spawn('unshare', [
        '--mount',
        'sh',
        '-c',
        'cd "$0" && echo && sleep 2',
        join(pools, 'disk'),
      ]);
      await once(holder.stdout, 'data');
      await apply(pool, remove);
      assert.equal(run('wipefs', disk), '');
    });

    it('is found when Muster 0.1 has formatted it', async () => {
      const pool = build('disk', disk);
      run('sh', '-c', `${mkfsBtrfs} --uuid ${pool.uid} ${disk}`);
      await apply(pool, create, remove);
      assert.equal(run('wipefs', disk), '');
    });
  });
});
