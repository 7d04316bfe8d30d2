import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { nfsProgram } from '../../../src/hostagent/storage/nfs/nfs-tools.ts';

describe('muster-nfs, on a server that clones only a part of a file', function () {
  this.timeout(60_000);
  let directory = '';
  const at = (name: string): string => join(directory, name);
  before(async () => {
    // /tmp may be a tmpfs, which has no direct I/O.
    directory = await mkdtemp('/var/tmp/muster-clone-');
  });
  after(() => rm(directory, { recursive: true }));

  it('copies the whole disk', async () => {
    const source = join(root, 'test/support/nfs/short-clone.c');
    await runCommand('cc', ['-shared', '-fPIC', '-o', at('server.so'), source]);
    for (const disk of ['from', 'to']) await runCommand(nfsProgram, [at('gate'), 'create', at(disk), '0']);
    const content = randomBytes(2 * 1024 ** 2);
    await writeFile(at('from/disk'), content);
    const copy = [nfsProgram, at('gate'), 'copy', at('from'), at('to')];
    await runCommand('env', [`LD_PRELOAD=${at('server.so')}`, ...copy]);
    assert.ok((await readFile(at('to/disk'))).equals(content), 'the copy differs');
  });
});
