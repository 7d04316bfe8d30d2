import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import { parseFileEntry } from '../../../src/hostagent/instance/backend/file-work.ts';
import type { FileOperation } from '../../../src/hostagent/instance/driver.ts';
import { createTestHost, eventually, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;
const noSuchFile = 2;
const notEmpty = 39;
const badMessage = 74;

describe('host: files of a container', function () {
  this.timeout(60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  let rootfs = '';
  const name = 'default_web';
  const owner = { mode: 0o640, user: 3, group: 4 };

  const work = async (wanted: FileOperation, input: Buffer | string = '') => {
    assert(host.instances.files !== undefined);
    const session = await host.instances.files(name, wanted, signal);
    session.stdin.end(input);
    const [output, , error] = await Promise.all([
      buffer(session.stdout),
      buffer(session.stderr),
      session.ended,
    ]);
    return { output, error };
  };
  const get = async (path: string) => {
    const { output, error } = await work({ action: 'get', path });
    const end = output.indexOf(0);
    if (end < 0) return { error };
    return { error, entry: parseFileEntry(output.toString('utf8', 0, end)), rest: output.subarray(end + 1) };
  };

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('files');
    const commands = test.inside(broker);
    host = await createHost({
      commands,
      clock: systemClock,
      dataDir: test.dataDir,
    });
    const pool = { name: 'run', uid: 'p9', source: join(host.places.pools, 'run') };
    const image = { path: test.image, compression: 'xz' } as const;
    const volume = { name: 'default_web_9', from: { kind: 'image', digest: 'd1', image } } as const;
    await host.storage.dir.apply(pool, { action: 'createPool' }, signal);
    await host.storage.dir.apply(pool, { action: 'createVolume', volume }, signal);
    rootfs = join(pool.source, 'instances', volume.name, 'rootfs');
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
    await host.instances.apply({ action: 'define', spec }, signal);
  });

  after(async () => {
    await host.instances.apply({ action: 'kill', name }, signal);
    await eventually(
      () => host.instances.observe(name, signal),
      (seen) => seen?.state === 'Stopped',
    );
    broker.close();
    test.dispose();
  });

  for (const state of ['Stopped', 'Running'] as const) {
    describe(`files of a container that is ${state}`, () => {
      before(async () => {
        if (state === 'Running')
          await host.instances.apply({ action: 'start', name, attachments: {} }, signal);
        rmSync(join(rootfs, 'srv'), { recursive: true, force: true });
      });

      it('writes a file and reads it again, with its owner', async () => {
        const content = Buffer.alloc(3_000_000, 'content ');
        const put = { action: 'put', path: '/srv/deep/letter', owner, makesParents: false } as const;
        assert.equal((await work(put, content)).error, noSuchFile);
        assert.equal((await work({ ...put, makesParents: true }, content)).error, 0);
        const { entry, rest, error } = await get('/srv/deep/letter');
        assert.deepEqual([entry?.type, entry?.mode, entry?.user, entry?.group], ['file', 0o640, 3, 4]);
        assert.deepEqual([error, rest?.equals(content)], [0, true]);
      });

      it('keeps the old file if an upload is incomplete', async () => {
        assert(host.instances.files !== undefined);
        const gone = new AbortController();
        const put = { action: 'put', path: '/srv/deep/letter', owner, makesParents: false } as const;
        const session = await host.instances.files(name, put, gone.signal);
        session.stdin.write('half');
        const directory = join(rootfs, 'srv', 'deep');
        await eventually(
          () => execFileSync('ls', ['-A', directory], { encoding: 'utf8' }),
          (names) => names.includes('.muster-'),
        );
        session.stdin.destroy();
        await eventually(
          () => execFileSync('ls', ['-A', directory], { encoding: 'utf8' }),
          (names) => names === 'letter\n',
        );
        assert.equal(statSync(join(directory, 'letter')).size, 3_000_000);
        session.ended.catch(() => undefined);
        gone.abort();
      });

      it('follows symlinks within the container, but never to the host', async () => {
        writeFileSync(join(test.dataDir, 'secret'), 'of the host');
        rmSync(join(rootfs, 'srv', 'out'), { force: true });
        symlinkSync(join(test.dataDir, 'secret'), join(rootfs, 'srv', 'out'));
        assert.equal((await get('/srv/out')).error, noSuchFile);
        assert.equal(
          (await get('/srv/deep/../../../../../../etc/hostname')).error,
          (await get('/etc/hostname')).error,
        );
        const put = { action: 'put', path: '/srv/out', owner, makesParents: false } as const;
        await work(put, 'from inside');
        assert.equal(readFileSync(join(test.dataDir, 'secret'), 'utf8'), 'of the host');
      });

      it('lists a directory, and deletes it', async () => {
        const { entry, rest } = await get('/srv');
        assert.equal(entry?.type, 'directory');
        const entries = (rest?.toString() ?? '').split('\0').slice(0, -1).map(parseFileEntry);
        assert.deepEqual(entries.map((one) => one.name).toSorted(), ['deep', 'out']);
        assert.equal(
          (await work({ action: 'delete', path: '/srv/deep', isRecursive: false })).error,
          notEmpty,
        );
        assert.equal((await work({ action: 'delete', path: '/srv/deep', isRecursive: true })).error, 0);
        assert(!existsSync(join(rootfs, 'srv', 'deep')));
      });

      it('creates directories and symlinks, appends, and keeps the owner of a file that it updates', async () => {
        const path = '/srv/made/file';
        const other = { mode: 0o600, user: 0, group: 0 };
        await work({
          action: 'mkdir',
          path: '/srv/made',
          owner: { ...owner, mode: 0o750 },
          makesParents: false,
        });
        assert.partialDeepStrictEqual((await get('/srv/made')).entry, {
          type: 'directory',
          mode: 0o750,
          user: 3,
        });
        assert.equal((await work({ action: 'append', path }, 'lost')).error, noSuchFile);
        await work({ action: 'update', path, owner, makesParents: false }, 'first');
        await work({ action: 'update', path, owner: other, makesParents: false }, 'a');
        await work({ action: 'append', path }, 'b');
        assert.partialDeepStrictEqual(await get(path), { entry: owner, rest: Buffer.from('ab') });
        const link = { action: 'symlink', path: '/srv/made/link', target: 'file' } as const;
        assert.deepEqual([(await work(link)).error, (await work(link)).error], [0, 0]);
        assert.match(String((await work({ action: 'look', path: link.path })).output), /^symlink .*\0file$/);
      });

      it('shows SFTP nothing of the host, also not through its own process', async () => {
        assert(host.instances.files !== undefined);
        const sftp = { action: 'sftp', path: '/', isReadOnly: false } as const;
        const { stdin, stdout, stderr, ended } = await host.instances.files(name, sftp, signal);
        stderr.resume();
        const replies = stdout.iterator();
        const int = (value: number) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
        const ask = async (type: number, ...fields: Buffer[]) => {
          const packet = Buffer.concat([Buffer.of(type), ...fields]);
          stdin.write(Buffer.concat([int(packet.length), packet]));
          return ((await replies.next()).value as Buffer)[4];
        };
        const init = 1;
        const open = 3;
        const handle = 102;
        const canRead = async (path: string) =>
          (await ask(open, int(1), int(path.length), Buffer.from(path), int(1), int(0))) === handle;
        await ask(init, int(3));
        const outside = join(test.dataDir, 'outside');
        writeFileSync(outside, '', { mode: 0o644 });
        const own = ['environ', 'mem', 'fd/3', `root${outside}`].map((entry) => `/proc/self/${entry}`);
        for (const path of [`/../../../../../../../..${outside}`, ...own])
          assert(!(await canRead(path)), path);
        execFileSync('mknod', ['-m', '666', join(rootfs, `zero-${state}`), 'c', '1', '5']);
        for (const node of [`/zero-${state}`, '/dev/zero']) assert(!(await canRead(node)), node);
        assert(await canRead('/etc/passwd'));
        stdin.end();
        await ended;
      });

      it('uploads and downloads directory trees as tar archives', async () => {
        const tree = join(test.dataDir, `tree-${state}`);
        const long = 'long-'.repeat(45);
        mkdirSync(join(tree, 'a', long, long), { recursive: true });
        writeFileSync(join(tree, 'a', long, long, 'file'), 'deep', { mode: 0o755 });
        writeFileSync(join(tree, 'a', 'empty'), '');
        symlinkSync('/etc/passwd', join(tree, 'a', 'link'));
        for (const format of ['pax', 'gnu']) {
          const sent = execFileSync('tar', ['c', `--format=${format}`, '-C', tree, 'a'], { maxBuffer: 1e8 });
          const unpack = { action: 'unpack', path: `/srv/${format}`, owner: { user: 3, group: 4 } } as const;
          assert.equal((await work(unpack, sent)).error, 0);
          const { output, error } = await work({ action: 'pack', path: `/srv/${format}/a` });
          assert.equal(error, 0);
          const back = join(test.dataDir, `back-${state}-${format}`);
          mkdirSync(back);
          execFileSync('tar', ['x', '-C', back], { input: output });
          execFileSync('diff', ['--recursive', '--no-dereference', tree, back]);
          const listed = execFileSync('tar', ['tv', '--numeric-owner'], { input: output, encoding: 'utf8' });
          assert.match(listed, /^-rwxr-xr-x 3\/4 +4 .*\/file$/m);
        }
      });

      it("takes an owner from a pax record, in place of the header's", async () => {
        const flags = ['--format=pax', '--pax-option=uid:=1234,gid:=2345'];
        const sent = execFileSync('tar', ['c', ...flags, '-C', '/etc', 'passwd']);
        assert.equal((await work({ action: 'unpack', path: '/srv/owned' }, sent)).error, 0);
        assert.partialDeepStrictEqual((await get('/srv/owned/passwd')).entry, { user: 1234, group: 2345 });
      });

      it('refuses a hard link that points outside the target, and keeps the existing file of that name', async () => {
        const unpack = { action: 'unpack', path: '/srv/linked' } as const;
        const tree = join(test.dataDir, `links-${state}`);
        mkdirSync(tree);
        writeFileSync(join(tree, 'a'), 'kept');
        linkSync(join(tree, 'a'), join(tree, 'b'));
        const archive = (...flags: string[]) => execFileSync('tar', ['cP', ...flags, '-C', tree, 'a', 'b']);
        assert.equal((await work(unpack, archive())).error, 0);
        assert.equal((await work(unpack, archive('--transform=s,^a,../a,RS'))).error, badMessage);
        assert.equal(String((await get('/srv/linked/b')).rest), 'kept');
      });

      it('keeps the owner and mode of a file that a recursive upload replaces', async () => {
        const path = '/srv/kept';
        const pack = (mode: string) => execFileSync('tar', ['c', `--mode=${mode}`, '-C', '/', 'etc/passwd']);
        await work({ action: 'unpack', path, owner: { user: 3, group: 4 } }, pack('600'));
        assert.equal((await work({ action: 'unpack', path }, pack('644'))).error, 0);
        const { output } = await work({ action: 'pack', path });
        const listed = execFileSync('tar', ['tv', '--numeric-owner'], { input: output, encoding: 'utf8' });
        assert.match(listed, /^-rw------- 3\/4 .*\/passwd$/m);
      });

      it('refuses an archive that escapes its directory, is truncated or is malformed', async () => {
        const unpack = { action: 'unpack', path: '/srv/bad' } as const;
        const out = execFileSync('tar', ['c', '-P', '--transform=s,.*,../../escaped,', '/etc/hostname'], {
          stdio: 'pipe',
        });
        const whole = execFileSync('tar', ['c', '-C', '/', 'etc/hostname']);
        for (const input of [out, whole.subarray(0, 700), Buffer.alloc(2_000, 'x'), Buffer.alloc(0)]) {
          assert.notEqual((await work(unpack, input)).error, 0);
        }
        assert(!existsSync(join(rootfs, 'escaped')));
      });
    });
  }
});
