import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { mock } from 'node:test';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { BackupStore, Chunks } from '../../../src/backup/backup-store.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { Repository } from '../../../src/backup/restic/repository.ts';
import { elapse } from '../../support/elapse.ts';

describe('backup: a restic repository', function () {
  this.timeout(120_000);
  const work = { signal: new AbortController().signal };
  const content = randomBytes(3_000_000);
  let directory = '';
  let snapshot = '';
  let store: BackupStore;
  const open = (changes: Partial<BackupStore> = {}) =>
    new Repository({ backupStore: { ...store, ...changes }, key: undefined }, 'one.restic');
  const save = (repository: Repository, input: Chunks) =>
    repository.save({ file: 'disk', backup: 'first', host: 'nightly' }, input, work);
  const count = async (type: 'locks' | 'snapshots') => (await open().files.list(type, work.signal)).length;

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-repository-'));
    store = openDirectoryStore(directory);
    await open().create(work);
    ({ snapshot } = await save(open(), Readable.from([content])));
  });
  afterEach(() => mock.restoreAll());
  after(() => rm(directory, { recursive: true }));

  it('is written by a process without privileges, network or the files of the host', async () => {
    let seen = '';
    const look = `pid=$(pgrep -P ${process.pid} -x program); stat -c %u /proc/$pid; ls /proc/$pid/root | grep -cE 'tmp|var|root'; grep -c : /proc/$pid/net/dev`;
    const write: BackupStore['write'] = async () => {
      seen = await runCommand('sh', ['-c', look]);
      throw new Error('the disk is broken');
    };
    await assert.rejects(save(open({ write }), Readable.from([content])), /^Error: the disk is broken$/);
    assert.equal(seen, '2100000000\n0\n1\n');
  });

  it('is read by a user other than root', async () => {
    mock.method(process as { getuid: () => number }, 'getuid', () => 1_000);
    assert.deepEqual(await buffer(open().read({ snapshot, file: 'disk' }, work.signal)), content);
  });

  it('gets no snapshot of an input that fails, and keeps no lock', async () => {
    async function* torn(): Chunks {
      yield await Promise.resolve(randomBytes(2_000_000));
      throw new Error('tar failed');
    }
    await assert.rejects(save(open(), torn()), /tar failed/);
    assert.deepEqual([await count('snapshots'), await count('locks')], [1, 0]);
  });

  it('refuses a file that the destination has changed', async () => {
    const write: BackupStore['write'] = async (dir, file, chunks, signal) =>
      store.write(
        dir,
        file,
        dir.includes('/data/') ? Readable.from([(await buffer(chunks)).reverse()]) : chunks,
        signal,
      );
    await assert.rejects(
      save(open({ write }), Readable.from([randomBytes(9)])),
      /was not read back as it was written/,
    );
  });

  it('opens a file after an abort without an uncaught error', async () => {
    const chunks = await store.open('one.restic', 'config', AbortSignal.abort());
    await elapse(50, 'absence');
    await assert.rejects(buffer(chunks ?? assert.fail()), { name: 'AbortError' });
  });

  it('stops a writer once a later run has taken over', async () => {
    async function* overtaken(): Chunks {
      yield randomBytes(2_000_000);
      await open().files.takeOver(work.signal);
    }
    await assert.rejects(save(open(), overtaken()), /a later backup has taken over/);
    assert.equal(await count('snapshots'), 1);
  });

  it('removes only the damaged files from its cache, while another backup uses it', async () => {
    const workDirectory = path.join(directory, 'work');
    const cached = new Repository({ backupStore: store, key: undefined, workDirectory }, 'cached.restic');
    const saveSome = () => save(cached, Readable.from([randomBytes(9)]));
    const listCache = async () =>
      (await readdir(workDirectory, { recursive: true })).filter((one) => /\/..\/[\da-f]{64}$/.test(one));
    await cached.create(work);
    await saveSome();
    const before = await listCache();
    const index = before.find((one) => one.includes('/index/')) ?? assert.fail('no index is cached');
    async function* meanwhile(): Chunks {
      // More than a pipe holds, so restic has loaded the index when it continues.
      yield randomBytes(2_000_000);
      const file = path.join(workDirectory, index);
      await writeFile(file, Buffer.alloc((await stat(file)).size));
      // restic 0.14 fails here, and later releases recover by themselves.
      await saveSome().catch(() => undefined);
      const after = await listCache();
      assert.deepEqual(
        before.filter((one) => one !== index && !after.includes(one)),
        [],
      );
    }
    await save(cached, meanwhile());
    await saveSome();
  });

  it('is read completely while a prune moves its data', async () => {
    const extended = Buffer.concat([randomBytes(12_000_000), content]);
    const first = await open().save(
      { file: 'disk', backup: 'old', host: 'nightly' },
      Readable.from([extended]),
      work,
    );
    const kept = extended.subarray(0, 6_000_000);
    const second = await save(open(), Readable.from([kept]));
    let pruning: Promise<void> | undefined;
    const read: BackupStore['open'] = async (dir, file, signal, range) => {
      const isBlob = (range?.end ?? 0) - (range?.start ?? 0) > 100_000;
      if (isBlob)
        await (pruning ??= open()
          .forget(['old'], work)
          .then(() => open().prune(work)));
      return store.open(dir, file, signal, range);
    };
    assert.ok(
      (
        await buffer(open({ open: read }).read({ snapshot: second.snapshot, file: 'disk' }, work.signal))
      ).equals(kept),
    );
    await assert.rejects(open().requireSnapshots([first.snapshot], work), /is missing/);
  });
});
