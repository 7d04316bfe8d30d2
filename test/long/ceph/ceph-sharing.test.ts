import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdir, readFile, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nameTemporaryDisk } from '../../../src/hostagent/storage/mounted/disk-names.ts';
import { useCephHosts } from '../../support/ceph/ceph-hosts.ts';
import { describeCapsInOsdPool } from '../../support/ceph/ceph-users.ts';
import { CutCommands } from '../../support/contracts/cut-commands.ts';
import { eventually } from '../../support/eventually.ts';

const { signal } = new AbortController();
const mib = 1024 ** 2;
const name = 'default_web_1';
const create = { action: 'createVolume', volume: { name, from: { kind: 'nothing' } } } as const;
const attach = { action: 'attachVolume', name } as const;
const detach = { action: 'detachVolume', name } as const;
const remove = { action: 'deleteVolume', name } as const;

describe('long: sharing a Ceph', () => {
  const { describePool, open } = useCephHosts('ceph', 'share');
  const run = async (program: string, line: string) =>
    (await open().ceph.run(program, ...line.split(' '))).trim();

  describe('a disk that two members see', () => {
    const on = describePool('both', { takeOver: true, ceph: { user: 'both' } });
    const letterOn = async (member: 'm1' | 'm2') => join(await on(member).find(name), 'letter');
    const write = async (member: 'm1' | 'm2', text: string) =>
      writeFile(await letterOn(member), text, { flush: true });
    const read = async (member: 'm1' | 'm2') => readFile(await letterOn(member), 'utf8');
    const rbd = (line: string) => run('rbd', `${line} --pool both --namespace muster-${on().pool.uid}`);

    before(async () => {
      await run('ceph', 'osd pool create both');
      await open().ceph.addUser('both', describeCapsInOsdPool('both'));
      await on().apply({ action: 'createPool' }, create);
    });
    after(() => Promise.all([on('m1'), on('m2')].map((one) => one.apply({ action: 'closePool' }))));

    it('is created although a lost rbd process still watches its incomplete image', async () => {
      const other = 'default_other_1';
      const draft = nameTemporaryDisk(on().pool, other);
      await rbd(`create ${draft} --size 8M`);
      const place = ['--pool', 'both', '--namespace', `muster-${on().pool.uid}`];
      const watcher = spawn('rbd', ['--conf', open().ceph.configFile, 'watch', draft, ...place]);
      try {
        await eventually('a watcher', 30_000, async () =>
          assert.match(await rbd(`status ${draft}`), /watcher=/),
        );
        await on().apply(
          { ...create, volume: { ...create.volume, name: other } },
          { ...remove, name: other },
        );
      } finally {
        watcher.kill('SIGKILL');
      }
    }).timeout(240_000);

    it('is attached by only one of two concurrent members', async () => {
      const results = await Promise.allSettled([on('m1').apply(attach), on('m2').apply(attach)]);
      assert.deepEqual(results.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected']);
      const loser = on(results[0].status === 'rejected' ? 'm1' : 'm2');
      await assert.rejects(loser.apply(attach), /InUse/);
      await Promise.all([on('m1').apply(detach), on('m2').apply(detach)]);
    });

    it('is neither attached, restored nor deleted by another member than its holder', async () => {
      const snapshot = { volume: name, snapshot: 'empty' };
      await on('m1').apply(attach, { action: 'createSnapshot', ...snapshot });
      await write('m1', 'of m1');
      for (const step of [attach, remove, { action: 'restoreSnapshot', ...snapshot } as const])
        await assert.rejects(on('m2').apply(step), /InUse.*member m1 has it/);
      await on('m1').apply(detach);
      await on('m2').apply(attach);
      assert.deepEqual([await read('m2'), (await on().observe()).snapshots], ['of m1', [snapshot]]);
    });

    it('is taken over with its last synced write, and its former holder writes no more', async () => {
      await write('m2', 'synced');
      await on('m1').apply({ ...attach, isTakeover: true });
      await assert.rejects(write('m2', 'too late'), /EIO|EROFS/);
      await on('m2').apply(detach);
      await assert.rejects(on('m2').apply(attach), /member m1 has it/);
      await on('m1').apply(detach, attach);
      assert.equal(await read('m1'), 'synced');
    });

    it('is reattached by a member that lost its RBD client and has since been renamed', async () => {
      const { driver, host, pool } = on('m1');
      const directory = join(host.places.records, 'rbd');
      const pidFile =
        (await readdir(directory)).find((file) => file.endsWith('.pid')) ?? assert.fail('no client');
      process.kill(Number(await readFile(join(directory, pidFile), 'utf8')), 'SIGKILL');
      await eventually('severed disk', 10_000, async () =>
        assert((await on('m1').observe()).volumes[0]?.isSevered),
      );
      await driver.apply({ ...pool, member: 'renamed' }, attach, signal);
      assert.equal(await read('m1'), 'synced');
      await write('m1', 'again');
    });

    it('is locked after an attach and unlocked after a detach, at whichever step musterd was killed', async () => {
      const cutOff = async (step: typeof attach | typeof detach, index: number): Promise<boolean> => {
        const commands = new CutCommands(open().commands);
        const driver = await on().openDriver(commands);
        commands.begin({ victim: 'musterd', isDue: ({ length }) => length > index, afterMs: 0 });
        await Promise.race([driver.apply(on().pool, step, signal), commands.died]);
        await on().apply(step);
        return commands.hasCut;
      };
      const header = /rbd_data(\.\w+)/.exec(await rbd(`info ${name}`))?.[1] ?? '';
      const readLock = () =>
        run('rados', `--pool both --namespace muster-${on().pool.uid} lock info rbd_header${header} muster`);
      for (let index = 1, wasCut = true; wasCut; index += 1) {
        await cutOff(detach, index);
        assert.match(await readLock(), /"lockers":\s*\[\]/);
        assert.deepEqual(on().test.findLeftovers(), []);
        wasCut = await cutOff(attach, index);
        assert.match(await readLock(), /"m1"/);
        assert.equal(await read('m1'), 'again');
      }
    });

    it('gets a name that an interrupted rename has partly reserved', async () => {
      await run(
        'rados',
        `--pool both --namespace muster-${on().pool.uid} cp rbd_id.${name} rbd_id.default_other_1`,
      );
      const there = { action: 'renameVolume', volume: name, to: 'default_other_1' } as const;
      await on().apply(there, { ...there, volume: there.to, to: name }, attach);
      assert.equal(await read('m1'), 'again');
    });

    it('is restored after a killed tool has left a snapshot of RBD without its map of objects', async () => {
      const half = { volume: name, snapshot: 'half' };
      await on().apply({ action: 'createSnapshot', ...half });
      const rados = (line: string) => run('rados', `--pool both --namespace muster-${on().pool.uid} ${line}`);
      const listMaps = async () => (await rados('ls')).match(/^rbd_object_map\..+\..+/gm) ?? ([] as string[]);
      const before = await listMaps();
      const driver = await on().openDriver({
        async run(command, until) {
          const answer = await open().commands.run(command, until);
          if (!command.args.join(' ').includes('snap create')) return answer;
          await rados(`rm ${(await listMaps()).find((map) => !before.includes(map)) ?? assert.fail()}`);
          throw new Error('killed');
        },
      });
      const restore = { action: 'restoreSnapshot', ...half } as const;
      await assert.rejects(driver.apply(on().pool, restore, AbortSignal.timeout(60_000)), /killed/);
      await on().apply(restore, { action: 'deleteSnapshot', ...half }, attach);
      assert.equal(await read('m1'), 'again');
    });

    it('grows and shrinks', async () => {
      for (const sizeBytes of [256 * mib, 48 * mib]) {
        await on().apply({ action: 'limitVolume', name, sizeBytes });
        const { blocks, bsize } = await statfs(await on().find(name));
        assert(blocks * bsize > 0.7 * sizeBytes && blocks * bsize <= sizeBytes, `${blocks} blocks`);
        assert.match(await rbd(`info ${name}`), new RegExp(`size ${sizeBytes / mib} MiB`));
        assert.equal(await read('m1'), 'again');
      }
    });

    it('keeps its chain of parent images bounded over repeated restores', async () => {
      const infos = [];
      for (const snapshot of ['a', 'b', 'c', 'd']) {
        const steps = (['createSnapshot', 'restoreSnapshot'] as const).map((action) => ({
          action,
          volume: name,
          snapshot,
        }));
        await on().apply(...steps);
        infos.push(await rbd(`info ${name}`));
      }
      assert.equal(infos.filter((info) => !info.includes('parent:')).length, 1);
      await on().apply(attach);
      assert.equal(await read('m1'), 'again');
    });

    it('leaves nothing in Ceph, nor on a member that it was taken from', async () => {
      await on('m2').apply({ ...attach, isTakeover: true }, remove);
      assert.deepEqual([await rbd('ls'), await rbd('trash ls --all')], ['', '']);
      await on('m1').apply(detach, { action: 'removeLeftovers' });
      assert.deepEqual(on('m1').test.findLeftovers(), []);
    });

    it('needs no permissions outside its OSD pool, also to measure and delete the pool', async () => {
      await assert.rejects(
        describePool('other', { ceph: { user: 'both' } })().apply({ action: 'createPool' }),
        /EACCES/,
      );
      assert((await on().driver.measure(on().pool, signal)).totalBytes > 0);
      await on().apply({ action: 'deletePool' });
      assert.equal(await run('rbd', 'namespace ls both'), '');
    });
  });

  describe('a disk that is being replaced', () => {
    const on = describePool('replaced');
    const snapshot = { volume: name, snapshot: 'first' };

    before(() => on().apply({ action: 'createPool' }, create, { action: 'createSnapshot', ...snapshot }));
    after(() => on().apply({ action: 'closePool' }));

    it('is not deleted by its previous member, which detaches it concurrently', async () => {
      const { commands } = open();
      const seen = Promise.withResolvers<undefined>();
      const replaced = Promise.withResolvers<undefined>();
      const former = await on('m2').openDriver({
        async run(command, until) {
          const answer = await commands.run(command, until);
          if (!answer.includes('.next-')) return answer;
          seen.resolve(undefined);
          return replaced.promise.then(() => answer);
        },
      });
      let detaching: Promise<unknown> | undefined;
      const owner = await on('m1').openDriver({
        async run(command, until) {
          const answer = await commands.run(command, until);
          if (!answer.includes('.next-')) return answer;
          detaching ??= former.apply(on('m2').pool, detach, signal).catch((error: unknown) => error);
          return seen.promise.then(() => answer);
        },
      });
      await owner.apply(on().pool, { action: 'restoreSnapshot', ...snapshot }, signal);
      replaced.resolve(undefined);
      const failure = await (detaching ?? assert.fail('it had no successor'));
      await on().find(name);
      assert.ifError(failure);
    });

    it('refuses a size whose file system metadata alone could fill the pool', async () => {
      const sizeBytes = 2 * mib * mib;
      const volume = { ...create.volume, name: 'default_huge_1', sizeBytes };
      for (const step of [{ ...create, volume }, { action: 'limitVolume', name, sizeBytes } as const])
        await assert.rejects(on().apply(step), /NoSpace.*request at most/);
    });
  });

  describe('an OSD pool', () => {
    it('is created as the StoragePool specifies, reports its usage, and is deleted with the StoragePool', async () => {
      const own = describePool('own', { ceph: { osdPool: 'named', placementGroups: 2, replicas: 1 } })();
      await own.apply({ action: 'createPool' });
      assert.equal(await run('ceph', 'osd pool get named pg_num'), 'pg_num: 2');
      assert((await own.driver.measure(own.pool, signal)).totalBytes > 1024 * mib);
      await own.apply({ action: 'deletePool' });
      assert.doesNotMatch(await run('ceph', 'osd pool ls'), /named|muster/);
    });

    it('keeps an OSD pool that has foreign data', async () => {
      const own = describePool('theirs')();
      await own.apply({ action: 'createPool' });
      await run('rbd', 'create --size=4M theirs/precious');
      await own.apply({ action: 'deletePool' });
      assert.deepEqual([await run('rbd', 'ls theirs'), (await own.observe()).exists], ['precious', false]);
    });

    it('is adopted only with spec.takeOver if it already exists, and is then not deleted even if empty', async () => {
      await run('ceph', 'osd pool create old');
      await assert.rejects(describePool('old')().apply({ action: 'createPool' }), /InUse.*spec.takeOver/);
      const taken = describePool('old', { takeOver: true, ceph: { dataPool: 'theirs' } })();
      await taken.apply({ action: 'createPool' }, create);
      assert.match(await run('rbd', `info old/muster-${taken.pool.uid}/${name}`), /data_pool: theirs/);
      await taken.apply(remove, { action: 'deletePool' });
      assert.equal(await run('rbd', 'namespace ls old'), '');
    });

    it('keeps the OSD pool if Ceph forbids deleting pools', async () => {
      const own = describePool('kept')();
      await run('ceph', 'config set mon mon_allow_pool_delete false');
      await own.apply({ action: 'createPool' }, { action: 'deletePool' }, { action: 'deletePool' });
      assert.equal(await run('rbd', 'namespace ls kept'), '');
    });

    it('reports what is wrong with Ceph', async () => {
      const { driver, pool } = describePool('old')();
      const readFaults = async () => (await driver.measure(pool, signal)).health?.faults;
      assert.deepEqual(await readFaults(), []);
      await open().ceph.killOsd(0);
      await run('ceph', 'osd down 0');
      await eventually('fault', 30_000, async () => {
        assert.match(String(await readFaults()), /an OSD is down/);
      });
    });

    it('is not reported as missing by a member that cannot authenticate to Ceph', async () => {
      await assert.rejects(describePool('both', { ceph: { user: 'nobody' } })().observe(), /running rbd/);
      const ceph = { configFile: '/nonexistent' };
      await assert.rejects(describePool('both', { ceph })().observe(), /cannot read \/nonexistent/);
    });
  });
});
