import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';

import { S3mini } from 's3mini';

import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { backupSchedules, storagePools } from '../../../src/api/generated/resources.ts';
import { testUsers } from '../../support/ceph/ceph-users.ts';
import { startCeph, type TestCeph } from '../../support/ceph/ceph.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { restoreOnNewHosts, tryMuster } from '../../support/clusters/restore-cluster.ts';
import { describeLocks } from '../../support/contracts/lock-contract.ts';
import { describeTamperedLocks } from '../../support/contracts/tampering-contract.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';

const access = { accessKeyId: 'backups', secretAccessKey: 'not-much-of-a-secret' };
const variables = { AWS_ACCESS_KEY_ID: access.accessKeyId, AWS_SECRET_ACCESS_KEY: access.secretAccessKey };
const apiVersion = 'muster.dev/v1alpha1';

describe("long: backups to Ceph's S3 gateway, and the loss of the shared pool that was backed up", function () {
  this.timeout(600_000);
  this.bail(true); // each goes on where the one before it ended
  // Before the cluster, which hands them on to every command.
  before(() => Object.assign(process.env, variables));
  const cluster = useTestCluster({ name: 'bucket', members: 1, prepare: applyImage });
  const muster = (...words: readonly string[]) => runMuster(cluster(), words);
  const key = (): readonly string[] => ['--key-file', path.join(cluster().directory, 'backup.key')];
  const readSums = () => muster('exec', 'db', '--', 'md5sum', '/large', '/data/rows');
  let ceph: TestCeph | undefined;
  let gateway: ChildProcess | undefined;
  let bucket: S3mini;
  let place = '';
  let sums = '';

  before(async () => {
    const address = `${describeNetwork(cluster().lab.spec)}.1`;
    ceph = await startCeph({ name: 'bucket', address, osds: 1 });
    const settings = { configFile: ceph.configFile, user: testUsers.ceph, client: 'Userspace' };
    await cluster().apply({
      apiVersion,
      kind: 'StoragePool',
      metadata: { name: 'shared' },
      spec: { driver: 'ceph', ceph: settings },
    });
    const endpoint = `${address}:${await findFreePort()}`;
    const flags = ['--conf', ceph.configFile, '-n', 'client.admin', '-f', '--rgw-thread-pool-size=8'];
    gateway = spawn(
      'setpriv',
      ['--pdeathsig', 'KILL', 'radosgw', ...flags, `--rgw-frontends=beast endpoint=${endpoint}`],
      { stdio: 'ignore' },
    );
    await eventually('gateway', 240_000, () => fetch(`http://${endpoint}`));
    const keys = [`--access-key=${access.accessKeyId}`, `--secret-key=${access.secretAccessKey}`];
    await ceph.run('radosgw-admin', 'user', 'create', '--uid=backups', '--display-name=backups', ...keys);
    bucket = new S3mini({ ...access, endpoint: `http://${endpoint}/backups`, region: 'default' });
    place = `http://${endpoint}/backups/of rome`;
  });
  after(async () => {
    for (const name of Object.keys(variables)) Reflect.deleteProperty(process.env, name);
    if (gateway?.kill('SIGKILL') === true) await once(gateway, 'exit');
    await ceph?.remove();
  });

  it('reports that the bucket is missing', async () => {
    await muster('backup', 'create', 'offsite', place, '--keep', '1', '--backup-format', 'full', ...key());
    assert.match((await tryMuster(cluster(), ['backup', 'run', 'offsite'])).stderr, /has no bucket backups/);
    assert.ok(await bucket.createBucket());
  });

  describeLocks(() => ({ plain: place, access }));
  describeTamperedLocks(() => ({ plain: place, access }));

  it('uploads a large disk in parts, and retains the configured number of backups', async () => {
    await muster('backup', 'run', 'offsite');
    await cluster().apply({
      apiVersion,
      kind: 'StorageVolume',
      metadata: { name: 'data' },
      spec: { pool: 'shared', size: '64MiB' },
    });
    const root = { type: 'disk', disk: { path: '/', pool: 'shared', size: '256MiB' } } as const;
    await cluster().apply(
      buildInstance('db', {
        devices: { root, data: { type: 'disk', disk: { path: '/data', volume: 'data' } } },
      }),
    );
    await eventually('db', 180_000, () => waitUntilReady(cluster(), ['db']));
    await muster('exec', 'db', '--', 'sh', '-c', 'head -c 20000000 /dev/urandom >/large; date >/data/rows');
    sums = await readSums();
    assert.match(await muster('backup', 'run', 'offsite'), /is complete: the store and 3 disks and images/);
    const { status } = await cluster().get(backupSchedules, 'offsite');
    const objects = (await bucket.listObjects()) ?? [];
    assert.deepEqual(
      new Set(objects.map(({ Key }) => path.dirname(Key))),
      new Set([`of rome/${status?.lastComplete?.id ?? ''}`]),
    );
    assert.equal(objects.filter(({ ETag }) => /-2\b/.test(ETag)).length, 1);
    assert.match(await muster('backup', 'verify', place, ...key()), /all 4 files/);
  });

  it('refuses wrong credentials without printing them', async () => {
    const kubectlEnv = { ...cluster().kubectlEnv, AWS_SECRET_ACCESS_KEY: 'mistaken' };
    const { code, stderr } = await tryMuster({ kubectlEnv }, ['backup', 'list', place]);
    assert.deepEqual([code, /403/.test(stderr), stderr.includes('mistaken')], [1, true, false], stderr);
  });

  it('restores the backup on a new host, into a recreated pool', async () => {
    await muster('stop', 'db');
    await restoreOnNewHosts(cluster(), [place, ...key()], 1, async () => {
      // Ceph also succeeds in deleting a pool that is not there.
      assert.match((await ceph?.run('ceph', 'osd', 'pool', 'ls')) ?? '', /^shared$/m);
      await ceph?.run('ceph', 'osd', 'pool', 'delete', 'shared', 'shared', '--yes-i-really-really-mean-it');
    });
    await eventually('a pool that is missed', 120_000, async () => {
      assert.equal((await cluster().get(storagePools, 'shared')).status?.members?.[0]?.state, 'Unavailable');
    });
    assert.match(await muster('backup', 'restore', place, ...key(), '--new-pool', 'shared'), /^3 restored/);
    await waitUntilReady(cluster(), ['db']);
    assert.equal(await readSums(), sums);
  });
});
