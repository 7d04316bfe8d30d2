import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { findDiskDirectory } from '../../../scripts/lab/find-disk-directory.ts';
import { stageRelease } from '../../../scripts/package/stage-release.ts';
import { root } from '../../../scripts/root.ts';

describe('scripts/package/stage-release', () => {
  it('stages programs from another file system, and keeps them executable', async () => {
    await using stack = new AsyncDisposableStack();
    const createDirectory = async (parent: string) =>
      stack.adopt(await mkdtemp(path.join(parent, 'muster-stage-')), (one) => rm(one, { recursive: true }));
    const programs = await createDirectory('/dev/shm');
    const release = await createDirectory(findDiskDirectory());
    assert.notEqual((await stat(programs)).dev, (await stat(release)).dev);
    for (const name of ['node', 'muster-disk'])
      await writeFile(path.join(programs, name), name, { mode: 0o755 });

    await stageRelease(root, programs, release);

    for (const file of ['node', 'build/muster-disk']) {
      assert.equal(await readFile(path.join(release, file), 'utf8'), path.basename(file));
      assert.equal((await stat(path.join(release, file))).mode & 0o100, 0o100);
    }
  });
});
