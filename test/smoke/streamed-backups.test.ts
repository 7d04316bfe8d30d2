import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { waitUntilReady } from '../support/workloads/instances.ts';
import { useStreamedBackups } from '../support/workloads/use-streamed-backups.ts';

// `test/slow/killed-streams.test.ts` kills members during the streams.
describe('smoke: members save and restore their own disks', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const { cluster, second, restore, waitFor, checkOverwrite } = useStreamedBackups('stream');
  const { muster, inside } = usePrompt(cluster);

  it('restores to a member that does not see the directory, without an Image', async () => {
    const [own = '', seen = ''] = ['own', 'seen'].map((name) => path.join(cluster().directory, name));
    for (const directory of [own, seen]) mkdirSync(directory);
    const { pid } = await cluster().pidOf(cluster().lab.member(1));
    execFileSync('nsenter', ['--target', `${pid}`, '--mount', 'mount', '--bind', own, seen]);
    await muster(`backup create local ${seen} --member n1 --encryption none`);
    await muster('backup run local');
    await cluster().kubectl(['create', 'quota', 'none', '--hard=count/images.muster.dev=1']);
    assert.doesNotMatch(
      await muster(`backup restore ${own} --instance two --as three --target n2`),
      /sending/,
    );
    assert.equal(await inside('three', 'md5sum -c /sum'), '/large: OK');
    assert.match(readFileSync(second().logFile, 'utf8'), /another member relays a backup to this one/);
    await muster('delete --force three');
    await cluster().kubectl(['delete', 'quota', 'none']);
  });

  it('restores a backup from before the schedule got its key', async () => {
    await muster('backup set local --key-file ~/local.key');
    await waitFor(await restore('local', { to: { name: 'earlier', member: 'n2' } }), 'Complete');
    await waitUntilReady(cluster(), ['earlier']);
    assert.equal(await inside('earlier', 'md5sum -c /sum'), '/large: OK');
    await muster('delete --force earlier');
  });

  it("takes the disk from the client if the destination's backup differs from the client's", async () => {
    const [own = '', copy = ''] = ['own', 'copy'].map((name) => path.join(cluster().directory, name));
    const swap =
      'cp -a "$0" "$1"; sed -i s/instance.default.two.tar/instance.default.one.tar/ "$0"/*/index.json';
    await runCommand('sh', ['-ec', swap, own, copy]);
    const said = await muster(`backup restore ${copy} --instance two --as three --target n2`);
    assert.match(said, /instance default\/two: sending/);
    assert.equal(await inside('three', 'md5sum -c /sum'), '/large: OK');
    await muster('delete --force three');
  });

  it('makes a complete backup in a bucket, which overwrites the instance', checkOverwrite);
});
