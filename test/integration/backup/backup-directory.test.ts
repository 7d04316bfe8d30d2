import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { createKeyText, parseKey } from '../../../src/backup/encryption.ts';

const { signal } = new AbortController();
const content = randomBytes(200_000);

for (const isEncrypted of [false, true])
  describe(`backup: the files of a backup${isEncrypted ? ', encrypted' : ''}`, () => {
    let directory = '';
    let file = '';
    let dir: BackupDirectory;
    const open = async () =>
      new BackupDirectory(
        openDirectoryStore(directory),
        'one',
        isEncrypted ? await parseKey(await createKeyText(), '') : undefined,
      );
    const write = () => dir.write('store.tar', Readable.from([content]), signal);
    beforeEach(async () => {
      directory = await mkdtemp(path.join(tmpdir(), 'muster-backup-'));
      file = path.join(directory, 'one', isEncrypted ? 'store.tar.age' : 'store.tar');
      dir = await open();
    });
    afterEach(() => rm(directory, { recursive: true }));

    it('are read as they were written, with the right key only', async () => {
      const stored = await write();
      assert.deepEqual(await buffer(dir.read(stored, signal)), content);
      if (isEncrypted)
        await assert.rejects((await open()).check(stored, signal), /cannot be decrypted with this key/);
    });

    it('are refused when they are changed, cut off or missing', async () => {
      const stored = await write();
      const whole = await readFile(file);
      for (const wrong of [whole.map((byte, at) => (at === 100_000 ? ~byte : byte)), whole.subarray(0, -1)]) {
        await writeFile(file, wrong);
        await assert.rejects(dir.check(stored, signal), /store\.tar.* is damaged/);
      }
      await rm(file);
      await assert.rejects(dir.check(stored, signal), /is missing/);
    });

    it('are not created if their source fails', async () => {
      async function* failing() {
        yield await Promise.resolve(content);
        throw new Error('the member is gone');
      }
      await assert.rejects(dir.write('store.tar', failing(), signal), /the member is gone/);
      assert.deepEqual(await readdir(path.dirname(file)), []);
    });

    it('are not written through a link that a user has put there', async () => {
      const elsewhere = path.join(directory, 'etc');
      const victim = path.join(directory, 'etc', 'victim');
      await mkdir(elsewhere);
      await writeFile(victim, 'kept');
      await symlink(elsewhere, path.dirname(file));
      await assert.rejects(write(), /ENOTDIR|ELOOP/);
      await rm(path.dirname(file));
      await mkdir(path.dirname(file));
      await symlink(victim, `${file}.part`);
      await write();
      assert.deepEqual([await readdir(elsewhere), await readFile(victim, 'utf8')], [['victim'], 'kept']);
    });

    it('do not block on a FIFO with their name', async () => {
      const stored = await write();
      await rm(file);
      execFileSync('mkfifo', [file]);
      await assert.rejects(dir.check(stored, signal), /is missing/);
    });

    it('are not looked for outside of their directory', async () => {
      await assert.rejects(dir.check({ ...(await write()), file: '../one/store.tar' }, signal), /is missing/);
    });
  });
