import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { backupSchedules, images, instances, snapshots } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { startFaultyBucket, type FaultyBucket } from '../support/servers/faulty-bucket.ts';
import { applyImage, waitUntilReady } from '../support/workloads/instances.ts';

describe('smoke: members save and restore their own disks', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({
    name: 'stream',
    members: 2,
    prepare: applyImage,
    // Gives each member its own mounts, as if they were separate hosts.
    runtime: () => ({ launcher: ['unshare', '--mount', '--propagation=slave'] }),
  });
  const { muster, inside } = usePrompt(cluster);
  let bucket: FaultyBucket;
  const second = () => cluster().lab.member(2);
  const getSchedule = async (name: string) => (await cluster().get(backupSchedules, name)).status;
  const restore = async (schedule: string, more: object): Promise<string> => {
    const of = { kind: 'Instance', namespace: 'default', name: 'two' };
    const spec = { schedule, backup: (await getSchedule(schedule))?.lastComplete?.id, of, ...more };
    const object = {
      apiVersion: instances.apiVersion,
      kind: 'BackupRestore',
      metadata: { generateName: 'r-' },
      spec,
    };
    const input = JSON.stringify(object);
    return (await cluster().kubectl(['create', '-f', '-', '-o', 'name'], { input })).trim();
  };
  const waitFor = (name: string, condition: string) =>
    cluster().kubectl(['wait', `--for=condition=${condition}`, name, '--timeout=120s']);
  const assertNothingLeft = () =>
    eventually('the cleanup', 60_000, async () => {
      assert.deepEqual(await cluster().list(snapshots), []);
      assert.equal((await cluster().list(images)).length, 1);
      assert.equal(listDrafts(), '');
    });
  /** Leaves the matching requests unanswered. Returns a function that waits for the first. */
  function holdFrom(pattern: RegExp, isDue: () => boolean = () => true): () => Promise<void> {
    let isHeld = false;
    bucket.decide = (request) => {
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
    bucket.decide = () => 'pass';
    await cluster().lab.start(second());
    await waitUntilServing(second());
  }
  const listDrafts = () =>
    execFileSync('find', [`${second().dataDirectory}/pools`, '-maxdepth', '3', '-name', '.new-*']).toString();

  before(async () => {
    const { directory, lab } = cluster();
    bucket = await startFaultyBucket(path.join(directory, 'minio'), `${describeNetwork(lab.spec)}.1`);
    await Promise.all([muster('launch busybox one --target n1'), muster('launch busybox two --target n2')]);
    await inside('two', 'head -c 30000000 /dev/urandom >/large; md5sum /large >/sum');
    await muster(`backup create s3 ${bucket.place} --member n1`, '', bucket.variables);
    await muster('backup run s3');
  });
  after(() => bucket[Symbol.asyncDispose]());

  it('restores to a member that does not see the directory, without an Image', async () => {
    const [own = '', seen = ''] = ['own', 'seen'].map((name) => path.join(cluster().directory, name));
    for (const directory of [own, seen]) mkdirSync(directory);
    const { pid } = await cluster().pidOf(cluster().lab.member(1));
    execFileSync('nsenter', ['--target', `${pid}`, '--mount', 'mount', '--bind', own, seen]);
    await muster(`backup create local ${seen} --member n1`);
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
        bucket.decide = () => 'pass';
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

  it('makes a complete backup afterwards, which overwrites the instance', async () => {
    await muster('backup run s3');
    await muster(`backup verify ${bucket.place}`, '', bucket.variables);
    await inside('two', 'rm /large /mark');
    await waitFor(await restore('s3', { overwrite: true }), 'Complete');
    await waitUntilReady(cluster(), ['two']);
    assert.equal(await inside('two', 'md5sum -c /sum; cat /mark'), '/large: OK\nnewer');
  });
});
