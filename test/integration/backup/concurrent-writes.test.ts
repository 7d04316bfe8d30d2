import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';

describe('backup: a directory with two writers', () => {
  it('writes a file while the removal of another one removes their directory', async () => {
    await using root = await mkdtempDisposable(path.join(tmpdir(), 'muster-writers-'));
    const store = openDirectoryStore(root.path);
    const { signal } = new AbortController();
    const lockOften = async (name: string): Promise<void> => {
      for (let count = 0; count < 200; count += 1) {
        await store.write('repository/locks', name, Readable.from([]), signal);
        await store.remove('repository/locks', name, signal);
      }
    };
    await Promise.all([lockOften('a'), lockOften('b')]);
    assert.deepEqual(await readdir(root.path), []);
  });
});
