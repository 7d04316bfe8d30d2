import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { images, instances, snapshots } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { waitUntilReady } from '../support/workloads/instances.ts';
import { useStreamedBackups } from '../support/workloads/use-streamed-backups.ts';

describe('slow: kills while members save and restore their own disks', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const { cluster, bucket, second, getSchedule, restore, waitFor, checkOverwrite } =
    useStreamedBackups('killstr');
  const { muster, inside } = usePrompt(cluster);
  const assertNothingLeft = () =>
    eventually('the cleanup', 60_000, async () => {
      assert.deepEqual(await cluster().list(snapshots), []);
      assert.equal((await cluster().list(images)).length, 1);
      assert.equal(listDrafts(), '');
    });
  /** Leaves the matching requests unanswered. Returns a function that waits for the first. */
  function holdFrom(pattern: RegExp, isDue: () => boolean = () => true): () => Promise<void> {
    let isHeld = false;
    bucket().decide = (request) => {
      if (!pattern.test(request) || !isDue()) return 'pass';
      isHeld = true;
      return 'hold';
    };
    return () =>
      eventually('a held request', 40_000, async () =>
        assert(isHeld, await cluster().kubectl(['get', 'backuprestores,backupschedules', '-o', 'wide'])),
      );
  }
  async function killAndRestartSecond(): Promise<void> {
    await cluster().kill(second());
    bucket().decide = () => 'pass';
    await cluster().lab.start(second());
    await waitUntilServing(second());
  }
  const listDrafts = () =>
    execFileSync('find', [`${second().dataDirectory}/pools`, '-maxdepth', '3', '-name', '.new-*']).toString();

  it('keeps an overwritten instance running and whole when its member is killed during the stream', async () => {
    await inside('two', 'echo newer >/mark');
    const { pid } = (await cluster().get(instances, 'two')).status ?? {};
    const untilHeld = holdFrom(/^GET .*\/data\//, () => listDrafts() !== '');
    const name = await restore('s3', { overwrite: true });
    await untilHeld();
    await killAndRestartSecond();
    await waitFor(name, 'Failed');
    await assertNothingLeft();
    await waitUntilReady(cluster(), ['two']);
    assert.equal((await cluster().get(instances, 'two')).status?.pid, pid);
    assert.equal(await inside('two', 'cat /mark'), 'newer');
  });

  for (const victim of ['restic', 'member'])
    it(`saves the other member's disk when a ${victim} is killed during a backup`, async () => {
      await inside('two', 'head -c 30000000 /dev/urandom >/more');
      // Only a large pack is uploaded in parts.
      const untilHeld = holdFrom(/^POST .*\/data\/.*uploads/);
      await muster('backup run s3 --no-wait');
      await untilHeld();
      if (victim === 'member') await killAndRestartSecond();
      else {
        bucket().decide = () => 'pass';
        const { pid } = await cluster().pidOf(second());
        const found = await runCommand('pgrep', ['-P', `${pid}`, '-f', 'instance.default.two']);
        for (const one of found.trim().split('\n')) process.kill(Number(one), 'SIGKILL');
      }
      const { lastRun } = await eventually('the end', 120_000, async () => {
        const status = await getSchedule('s3');
        assert(status !== undefined && status.running === undefined);
        return status;
      });
      assert.equal(lastRun?.state, 'Partial');
      assert.match(lastRun.message, /instance default\/two/);
      assert.doesNotMatch(lastRun.message, /instance default\/one/);
      await assertNothingLeft();
    });

  it('makes a complete backup afterwards, which overwrites the instance', checkOverwrite);
});
