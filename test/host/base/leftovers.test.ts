import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { listMountsAndLoopDevices } from '../../../scripts/test/leftovers.ts';

describe('host: what a long run leaves behind', () => {
  it('includes a loop device, with its name', async () => {
    await using stack = new AsyncDisposableStack();
    const directory = await mkdtemp(path.join(tmpdir(), 'muster-leftovers-'));
    stack.defer(() => rm(directory, { recursive: true }));
    const file = path.join(directory, 'disk');
    await writeFile(file, Buffer.alloc(4096));
    const device = (await runCommand('losetup', ['--find', '--show', file])).trim();
    stack.defer(async () => {
      await runCommand('losetup', ['--detach', device]);
    });
    assert(listMountsAndLoopDevices().includes(`loop device ${path.basename(device)} on ${file}`));
  });
});
