import assert from 'node:assert/strict';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { makeDirectory } from '../../../src/base/make-directory.ts';

describe('base/make-directory', () => {
  it('creates the parents too, and keeps an existing directory', async () => {
    const root = await mkdtemp(path.join(tmpdir(), 'muster-folder-'));
    try {
      const directory = path.join(root, 'a', 'b');
      await makeDirectory(directory, 0o700);
      await makeDirectory(directory, 0o755);
      assert.equal((await stat(directory)).mode & 0o777, 0o700);
      await writeFile(path.join(root, 'file'), '');
      await assert.rejects(makeDirectory(path.join(root, 'file')), { code: 'EEXIST' });
    } finally {
      await rm(root, { recursive: true });
    }
  });

  it('fails where the kernel refuses to create a directory', async () => {
    await assert.rejects(makeDirectory('/proc/muster/data'), { code: 'ENOENT' });
  });
});
