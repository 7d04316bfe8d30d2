import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { findDisks } from '../../../src/hostagent/instance/lxc/find-disks.ts';

function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { encoding: 'utf8' }).trim();
}

describe('host: the disks that limits apply to', function () {
  this.timeout(60_000);

  it('are all devices of a btrfs file system', async () => {
    using undo = new DisposableStack();
    const directory = mkdtempSync(join(tmpdir(), 'muster-disks-'));
    undo.defer(() => rmSync(directory, { recursive: true }));
    const devices = ['a', 'b'].map((name) => {
      run('truncate', '--size=300M', join(directory, name));
      const device = run('losetup', '--find', '--show', join(directory, name));
      undo.defer(() => void run('losetup', '--detach', device));
      return device;
    });
    run('mkfs.btrfs', '--quiet', ...devices);
    run('mount', '-o', devices.map((device) => `device=${device}`).join(), devices[0] ?? '', directory);
    undo.defer(() => void run('umount', directory));
    const commands = createCommandBroker(silentLogger);
    undo.defer(() => commands.close());

    const found = await findDisks(commands, directory, AbortSignal.timeout(20_000));
    const wanted = devices.map((device) => run('stat', '--format=%Hr:%Lr', device));
    assert.deepEqual(found.toSorted(), wanted.toSorted());
  });
});
