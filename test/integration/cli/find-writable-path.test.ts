import assert from 'node:assert/strict';
import { chmod, chown, mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { findWritablePath } from '../../../src/cli/setup/setup.ts';

const nobody = 65_534;

describe('findWritablePath', () => {
  let top = '';
  const at = (name: string) => path.join(top, name);

  beforeEach(async () => {
    top = await realpath(await mkdtemp('/tmp/muster-writable-'));
    await mkdir(at('above/package/inner'), { recursive: true, mode: 0o755 });
    await writeFile(at('above/package/inner/file'), '', { mode: 0o644 });
  });
  afterEach(() => rm(top, { recursive: true }));

  for (const [title, name, uid, gid, mode, isWritable] of [
    ['a directory above that is sticky', 'above', 0, 0, 0o1777, false],
    ["a file that root's group can write", 'above/package/inner/file', 0, 0, 0o664, false],
    ["another user's directory above", 'above', nobody, 0, 0o755, true],
    ['a directory above that anyone can write', 'above', 0, 0, 0o777, true],
    ['a sticky directory inside, where files can be added', 'above/package/inner', 0, 0, 0o1777, true],
    ["another user's file", 'above/package/inner/file', nobody, 0, 0o444, true],
    ['a file that another group can write', 'above/package/inner/file', 0, nobody, 0o664, true],
  ] as const)
    it(`${isWritable ? 'finds' : 'accepts'} ${title}`, async () => {
      await chown(at(name), uid, gid);
      await chmod(at(name), mode);
      assert.equal(findWritablePath(at('above/package')), isWritable ? at(name) : undefined);
    });

  it('checks the target of a link', async () => {
    await symlink(at('above/package/inner/file'), at('link'));
    await chown(at('above'), nobody, 0);
    assert.equal(findWritablePath(at('link')), at('above'));
  });
});
