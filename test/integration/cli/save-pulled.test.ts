import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { savePulledFile } from '../../../src/cli/instance/shared/save-pulled-file.ts';

describe('cli/instance/shared/save-pulled-file', () => {
  let directory: string;
  const at = (name: string): string => join(directory, name);
  const save = (name: string) => savePulledFile(Readable.from(['new']), at(name), 0o4700);

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'muster-pulled-'));
    await writeFile(at('mine'), 'old');
  });
  afterEach(() => rm(directory, { recursive: true }));

  it('replaces a file, and makes no setuid program', async () => {
    await save('mine');
    assert.deepEqual(
      [await readFile(at('mine'), 'utf8'), (await stat(at('mine'))).mode & 0o7777],
      ['new', 0o700],
    );
  });

  it('does not write through a symlink', async () => {
    await symlink(at('mine'), at('link'));
    await assert.rejects(save('link'), /is a symbolic link/);
    assert.equal(await readFile(at('mine'), 'utf8'), 'old');
  });

  it('keeps the existing file if the download is incomplete', async () => {
    function* cutOff(): Generator<string> {
      yield 'half';
      throw new Error('aborted');
    }
    await assert.rejects(savePulledFile(Readable.from(cutOff()), at('mine'), 0o644), /was not written/);
    assert.deepEqual([await readFile(at('mine'), 'utf8'), await readdir(directory)], ['old', ['mine']]);
  });

  it('does not replace a FIFO', async () => {
    execFileSync('mkfifo', [at('pipe')]);
    const { mode } = await stat(at('pipe'));
    const [read] = await Promise.all([readFile(at('pipe'), 'utf8'), save('pipe')]);
    assert.deepEqual([read, (await stat(at('pipe'))).mode], ['new', mode]);
  });
});
