import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { copyChanges, copyFiles, precopyFiles } from '../../../src/hostagent/storage/content/copy-files.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createTestHost, eventually } from '../../support/host/test-host.ts';

const ids = { base: 1_000_000, count: 65_536 };

// cp goes by inodes, which a tmpfs gives out in order. It waits at the first thing that it makes on the frozen disk.
const furnish = `
cd "$0"; mkdir source target; mount -t tmpfs source source; mkfs.ext4 -q target.img 8M; mount -o loop target.img target
mkdir source/tree source/tree/rootfs target/tree; echo a >source/tree/small; head -c 99999 /dev/urandom >source/tree/large
chown -R ${ids.base}:${ids.base} source/tree target/tree; fsfreeze --freeze target
`;

describe('host: hostagent/storage/copy-files', function () {
  this.timeout(60_000);

  /** The script runs while the copy is under way, with the process id of cp as `$1`. */
  async function copyWhile(script: string): Promise<void> {
    using stack = new DisposableStack();
    const test = stack.adopt(await createTestHost('copy'), (one) => one.dispose());
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const treeIn = (place: string) => ({
      directory: join(test.dataDir, place, 'tree'),
      owner: ids.base,
      storedAs: ids.base,
      ids,
    });
    const from = treeIn('source');
    const to = treeIn('target');
    test.run('sh', '-ec', furnish, test.dataDir);
    const copying = copyFiles(commands, { from, to }, neverAborted);
    try {
      const pid = await eventually(
        () =>
          Promise.resolve(spawnSync('pgrep', ['-r', 'D', '-f', `^cp .*${to.directory}`]).stdout.toString()),
        (found) => found !== '',
      );
      test.run('sh', '-ec', `cd "$0/source"; ${script}`, test.dataDir, pid.trim());
    } finally {
      test.run('fsfreeze', '--unfreeze', join(test.dataDir, 'target'));
    }
    await copying;
  }

  it('skips a file that is deleted during the copy', () => copyWhile('rm tree/small'));

  it('fails if the tree is deleted during the copy', () =>
    assert.rejects(copyWhile('mv tree old; rm -r old/*'), /was deleted while it was copied/));

  it('fails if cp is killed after a file has vanished', () =>
    assert.rejects(copyWhile('rm tree/small; prlimit --pid "$1" --fsize=4096 --core=0'), /cp ended with/));

  it('corrects a first copy pass that read a different directory at the same path', async () => {
    using stack = new DisposableStack();
    const test = stack.adopt(await createTestHost('copy'), (one) => one.dispose());
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const run = (script: string) => test.run('sh', '-ec', `cd "$0"; ${script}`, test.dataDir);
    const treeAt = (name: string) => ({
      directory: join(test.dataDir, name),
      owner: ids.base,
      storedAs: ids.base,
      ids,
    });
    const from = treeAt('from');
    const other = treeAt('other');
    const to = treeAt('to');
    run(`mkdir -p from/rootfs/app/lib other/rootfs/app/lib to scratch
      echo old >from/rootfs/app/lib/file; echo longer | tee other/rootfs/app/lib/file >other/rootfs/app/lib/extra
      chown -R ${ids.base}:${ids.base} from other to scratch; find from other -exec touch -d @1 {} +; sleep 6`);
    await precopyFiles(commands, { from, to: treeAt('scratch') }, neverAborted);
    await precopyFiles(commands, { from: other, to }, neverAborted);
    run('mv scratch/index to/index');
    await copyChanges(commands, { from, to }, neverAborted);
    assert.equal(run('cat to/rootfs/app/lib/*').trim(), 'old');
  });
});
