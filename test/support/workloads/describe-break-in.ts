import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { backupSchedules, restorePoints } from '../../../src/api/generated/resources.ts';
import { backupHeaderFormats } from '../../../src/backup/backup-index.ts';
import { listBackups } from '../../../src/backup/catalog.ts';
import { readBucketAccess } from '../../../src/backup/open-backup-store.ts';
import { openS3Store } from '../../../src/backup/s3-store.ts';
import type { TestCluster } from '../cluster.ts';
import { restoreOnNewHosts, tryMuster } from '../clusters/restore-cluster.ts';
import { lockBackup, writeBackup } from '../contracts/lock-contract.ts';
import { eventually } from '../host/test-host.ts';
import { startFaultyBucket, type FaultyBucket } from '../servers/faulty-bucket.ts';
import { createLockingBucket, destroyBackups } from '../servers/locking-bucket.ts';

const { signal } = new AbortController();

/** Backs up the cluster's instance `db` to MinIO, destroys the backups and the hosts, and restores it. Returns the server. */
export function describeBreakIn(cluster: () => TestCluster, check: () => Promise<void>) {
  const stack = new AsyncDisposableStack();
  let bucket: FaultyBucket;
  let place = '';
  let id = '';
  let digest: readonly string[] = [];
  const access = () => readBucketAccess(bucket.variables);
  const key = () => ['--key-file', path.join(cluster().directory, 'backup.key')];
  async function backup(code: number, ...words: readonly string[]): Promise<string> {
    const kubectlEnv = { ...cluster().kubectlEnv, ...bucket.variables };
    const result = await tryMuster({ kubectlEnv }, ['backup', ...words]);
    assert.equal(result.code, code, result.stderr);
    return result.stdout + result.stderr;
  }

  before(async () => {
    const directory = stack.adopt(await mkdtemp(path.join(tmpdir(), 'muster-minio-')), (one) =>
      rm(one, { recursive: true }),
    );
    bucket = stack.use(await startFaultyBucket(directory, `${describeNetwork(cluster().lab.spec)}.1`));
    place = await createLockingBucket(bucket.place, 'locked', access());
    Object.assign(process.env, bucket.variables);
    for (const name of Object.keys(bucket.variables))
      stack.defer(() => void Reflect.deleteProperty(process.env, name));
  });
  after(() => stack.disposeAsync());

  it('reports a backup whose locks the server refuses as partial', async () => {
    assert.match(
      await backup(0, 'create', 'offsite', place, '--lock-days', '1', ...key()),
      /a lock cannot be shortened/,
    );
    bucket.decide = (request) => (/^PUT .*retention=/.test(request) ? 'deny' : 'pass');
    assert.match(
      await backup(1, 'run', 'offsite'),
      /is partial: .*its lock: bucket locked has not locked .*AccessDenied/,
    );
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, /its newest backup is not locked/);
    bucket.decide = () => 'pass';
  });

  it('locks the backups, and reports the date, the digest, and that the unlocked backup has lost its snapshots', async () => {
    const backupStore = openS3Store(place, access());
    const listPoints = async () => (await cluster().list(restorePoints)).map(({ metadata }) => metadata.name);
    const [lost = assert.fail()] = await listBackups(backupStore, signal);
    await eventually(listPoints, (names) => names.includes(lost.id));
    const directory = `${lost.repository ?? ''}/snapshots`;
    for (const { path: name } of await backupStore.listTree(directory, signal))
      await backupStore.remove(directory, name, signal);

    assert.match(
      await backup(0, 'set', 'offsite', '--lock-days', '4'),
      /for 4 to 5 days; a lock cannot be shortened/,
    );
    const said = await backup(0, 'run', 'offsite');
    const { status } = await cluster().get(backupSchedules, 'offsite');
    assert.equal(Math.round((Date.parse(status?.lockedUntil ?? '') - Date.now()) / 3_600_000), 5 * 24);
    const listDigest = status?.versionList?.digest ?? assert.fail();
    assert.match(
      said,
      RegExp(`locked until .* digest ${listDigest}; warning: backup ${lost.id} cannot be restored`),
    );
    id = status?.lastComplete?.id ?? '';
    digest = ['--list-digest', listDigest];

    const doctor = await tryMuster(cluster(), ['doctor']);
    assert.match(doctor.stdout, RegExp(`backup offsite +tampering, first seen .*${lost.id}`));
    assert.equal(doctor.code, 1);
    await eventually(listPoints, (names) => names.join() === id);
  });

  it('lists, verifies and drills the backup after all objects were deleted or overwritten, and one was forged', async () => {
    const backupStore = openS3Store(place, access());
    const clusterId = (await listBackups(backupStore, signal))[0]?.clusterId ?? '';
    await destroyBackups(place, access());
    assert.deepEqual(await listBackups(backupStore, signal), []);
    await lockBackup(
      backupStore,
      await writeBackup(backupStore, 'false', { id, clusterId, format: backupHeaderFormats.Full }),
    );
    assert.match(await backup(0, 'list', place), new RegExp(`LOCKED AT[^]*${id} +Complete`));
    assert.match(await backup(1, 'verify', place, ...key()), /deleted or overwritten[^]*--list-digest/);
    assert.match(await backup(1, 'items', place, ...key(), '--id', id), /2 different versions of backup/);
    assert.match(await backup(0, 'verify', place, ...key(), '--id', id, ...digest), /are intact/);
    assert.match(await backup(0, 'drill', 'offsite'), /passed/i);
  });

  it('restores the locked backup on a new host, with only the bucket and the key', async () => {
    await restoreOnNewHosts(cluster(), [place, ...key(), '--id', id, ...digest], 1);
    await backup(0, 'restore', place, ...key(), '--id', id, ...digest);
    await check();
  });

  return () => ({ plain: bucket.place, access: access() });
}
