import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';

import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import type { BackupHeader } from '../../../src/backup/backup-index.ts';
import { findCondaTool } from '../../support/clients/conda-tools.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startFaultyBucket, type FaultyBucket } from '../../support/servers/faulty-bucket.ts';
import { applyImage, applyInstances } from '../../support/workloads/instances.ts';

/** A fault begins at the last of these requests, once the others have passed in this order. */
const moments = {
  'a backup': [/^PUT .*\/data\//, /^PUT .*\/snapshots\//, /^POST .*\/data\/.*uploadId/, /^PUT .*\/data\//],
  'a prune that writes': [/^DELETE .*\/snapshots\//, /^PUT .*\/index\//],
  'a prune that deletes': [/^DELETE .*\/snapshots\//, /^DELETE .*\/index\//, /^DELETE .*\/(index|data)\//],
};

describe('long: faults during incremental backups', function () {
  this.timeout(600_000);
  this.bail(true); // each test continues from the previous one
  const cluster = useTestCluster({ name: 'bfault', members: 1, prepare: applyImage });
  let bucket: FaultyBucket;
  const client = () => ({ kubectlEnv: { ...cluster().kubectlEnv, ...bucket.variables } });
  const muster = (...words: readonly string[]) => runMuster(client(), words);
  const list = async (place: string) =>
    (
      JSON.parse(await muster('backup', 'list', place, '-o', 'json')) as { items: BackupHeader[] }
    ).items.filter(({ state }) => state !== 'Unfinished');
  const mounted = (): string => path.join(cluster().directory, 'small');
  /** Rewrites every third file, so that a prune has to repack. */
  const change = (): Promise<string> =>
    muster(
      'exec',
      'db',
      '--',
      'sh',
      '-ec',
      'for n in $(seq 10 3 33); do head -c 5000000 /dev/urandom >/f$n; done',
    );
  const verifyAll = async (place: string): Promise<void> => {
    for (const { id } of await list(place)) await muster('backup', 'verify', place, '--id', id);
  };
  const waitForEnd = (name: string): Promise<void> =>
    eventually('the end of the run', 400_000, async () =>
      assert.equal((await cluster().get(backupSchedules, name)).status?.running, undefined),
    );

  before(async () => {
    bucket = await startFaultyBucket(
      path.join(cluster().directory, 'minio'),
      `${describeNetwork(cluster().lab.spec)}.1`,
    );
    await applyInstances(cluster(), ['db']);
    await muster(
      'exec',
      'db',
      '--',
      'sh',
      '-ec',
      'for n in $(seq 10 33); do head -c 3000000 /dev/urandom >/f$n; done',
    );
    await muster('backup', 'create', 's3', bucket.place, '--keep', '2', '--encryption', 'none');
    for (const _ of [1, 2]) await change().then(() => muster('backup', 'run', 's3'));
  });
  // Runs before the cluster is removed, which a later `after` would not.
  afterEach(() => tryCommand('umount', [mounted()]));
  after(() => bucket[Symbol.asyncDispose]());

  for (const [fault, verdict] of [
    ['a kill of the member', 'hold'],
    ['a full bucket', 'full'],
    ['a cut connection', 'cut'],
  ] as const)
    for (const [moment, requests] of Object.entries(moments)) {
      if (verdict === 'full' && moment === 'a prune that deletes') continue; // a full bucket still deletes
      it(`survives ${fault} during ${moment}`, async () => {
        const [newest] = (await list(bucket.place)).filter(({ state }) => state === 'Complete');
        await change();
        const awaited = [...requests];
        const begun = Promise.withResolvers<undefined>();
        bucket.decide = (request) => {
          if (awaited[0]?.test(request) === true) awaited.shift();
          if (awaited.length > 0) return 'pass';
          begun.resolve(undefined);
          return verdict === 'full' && !/^(PUT|POST)/.test(request) ? 'pass' : verdict;
        };
        await muster('backup', 'run', 's3', '--no-wait');
        await begun.promise;
        const member = cluster().lab.member(1);
        await (verdict === 'hold' ? cluster().kill(member) : waitForEnd('s3'));
        bucket.decide = () => 'pass';
        assert.ok((await list(bucket.place)).some(({ id }) => id === newest?.id));
        await verifyAll(bucket.place);
        if (verdict === 'hold')
          await cluster()
            .lab.start(member)
            .then(() => waitUntilServing(member));
        await muster('backup', 'run', 's3');
        await verifyAll(bucket.place);
        assert.deepEqual(
          (await list(bucket.place)).map(({ state, repository }) => [state, repository]),
          [1, 2].map(() => ['Complete', newest?.repository]),
        );
      });
    }

  it("leaves a bucket that both Debian 12's and Debian 13's restic find sound and unlocked", async () => {
    const [{ repository = '' } = assert.fail()] = await list(bucket.place);
    const env = { ...process.env, ...bucket.variables, RESTIC_PASSWORD: 'muster' };
    for (const program of ['restic', findCondaTool('bin/restic')]) {
      const words = ['--no-cache', `--repo=s3:${bucket.place}/${repository}`, 'check', '--read-data'];
      const { code, stderr } = await tryCommand(program, words, { env, timeoutMs: 120_000 });
      assert.equal(code, 0, stderr);
    }
  });

  it('survives a directory that fills up, and frees what the failed backup has written', async () => {
    mkdirSync(mounted());
    await runCommand('mount', ['-t', 'tmpfs', '-o', 'size=300M', 'small', mounted()]);
    await muster('backup', 'create', 'small', mounted(), '--keep', '1', '--encryption', 'none');
    await muster('backup', 'run', 'small');
    await muster('exec', 'db', '--', 'sh', '-ec', 'head -c 300000000 /dev/urandom >/large');
    assert.match((await tryMuster(client(), ['backup', 'run', 'small'])).stderr, /is partial: .*is full/);
    await verifyAll(mounted());
    await muster('exec', 'db', '--', 'sh', '-ec', 'head -c 60000000 /dev/urandom >/large');
    await muster('backup', 'run', 'small');

    await tryCommand('dd', ['if=/dev/zero', `of=${mounted()}/foreign`, 'bs=1M']);
    assert.match((await tryMuster(client(), ['backup', 'run', 'small'])).stderr, /has failed: .*is full/);
    await verifyAll(mounted());
    rmSync(`${mounted()}/foreign`);
    await muster('backup', 'run', 'small');
    await verifyAll(mounted());
  });

  it('starts a new repository when a pack is lost, and removes the old one with its last backup', async () => {
    const place = path.join(cluster().directory, 'damaged');
    mkdirSync(place);
    await muster('backup', 'create', 'damaged', place, '--keep', '1', '--encryption', 'none');
    await muster('backup', 'run', 'damaged');
    const [{ repository = '' } = assert.fail()] = await list(place);
    const data = path.join(place, repository, 'data');
    rmSync(path.join(data, readdirSync(data)[0] ?? ''), { recursive: true });
    assert.equal((await tryMuster(client(), ['backup', 'verify', place])).code, 1);
    await muster('backup', 'run', 'damaged');
    await verifyAll(place);
    assert.equal(readdirSync(place).includes(repository), false);
    await eventually('the warning', 30_000, async () =>
      assert.match(await cluster().kubectl(['get', 'events', '-A']), /RepositoryDamaged/),
    );
  });
});
