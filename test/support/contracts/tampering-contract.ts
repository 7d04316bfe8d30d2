import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { backupHeaderFormats, type BackupHeader } from '../../../src/backup/backup-index.ts';
import type { BackupStore, BucketAccess } from '../../../src/backup/backup-store.ts';
import { requireVersionedStore } from '../../../src/backup/lock/lock-backups.ts';
import { listBackupsIncludingLocked } from '../../../src/backup/lock/locked-backups.ts';
import { readVersionList, writeVersionList } from '../../../src/backup/lock/version-list.ts';
import { openBackup, type BackupChoice } from '../../../src/backup/open-backup.ts';
import { Repository } from '../../../src/backup/restic/repository.ts';
import { createS3Fetch } from '../../../src/backup/s3-fetch.ts';
import { openS3Store } from '../../../src/backup/s3-store.ts';
import { createLockingBucket } from '../servers/locking-bucket.ts';
import { lockBackup, readBackup, writeBackup } from './lock-contract.ts';

const { signal } = new AbortController();
const dayMs = 86_400_000;
const full = { format: backupHeaderFormats.Full };

const list = (backupStore: BackupStore, digest?: string) =>
  listBackupsIncludingLocked(backupStore, signal, (line) => assert.fail(line), digest);

/** As `restic forget` does. Returns their paths. */
async function deleteSnapshots(backupStore: BackupStore, { repository = '' }: BackupHeader) {
  const directory = `${repository}/snapshots`;
  const files = await backupStore.listTree(directory, signal);
  for (const { path } of files) await backupStore.remove(directory, path, signal);
  return files.map(({ path }) => `${directory}/${path}`);
}

/** MinIO takes an object's time from this header. */
function writeBackdated(place: string, access: BucketAccess): BackupStore['write'] {
  const headers = { 'x-minio-source-mtime': new Date(Date.now() - 60_000).toISOString() };
  return async (directory, file, chunks) => {
    const request = { method: 'PUT', headers, body: await buffer(chunks) };
    assert((await createS3Fetch(access, signal)(`${place}/${directory}/${file}`, request)).ok);
  };
}

/** What holds after the bucket's credentials were misused. `plain` is a destination on the same server. */
export function describeTamperedLocks(
  server: () => { readonly plain: string; readonly access: BucketAccess },
): void {
  async function open(name: string) {
    const { plain, access } = server();
    // The requests that a test signs itself need a path without reserved characters.
    const place = new URL('site', await createLockingBucket(plain, name, access)).href;
    const backupStore = openS3Store(place, access);
    const environment = {
      AWS_ACCESS_KEY_ID: access.accessKeyId,
      AWS_SECRET_ACCESS_KEY: access.secretAccessKey,
    };
    const openAsUser = (choice: BackupChoice) =>
      openBackup(place, choice, { environment, report: () => undefined }, signal);
    async function readAsUser(choice: BackupChoice): Promise<string> {
      const { directory, index } = await openAsUser(choice);
      return text(directory.read(index.store, signal));
    }
    return {
      place,
      access,
      backupStore,
      versions: requireVersionedStore(backupStore),
      openAsUser,
      readAsUser,
    };
  }

  it('refuses a backup that another list replaces, whatever its date, and reads the list with a given digest', async () => {
    const { place, access, backupStore, readAsUser } = await open('replaced');
    const label = await writeBackup(backupStore, 'genuine', full);
    const { versionList } = await lockBackup(backupStore, label);
    const { digest: listDigest = '' } = versionList;
    const write = writeBackdated(place, access);
    const forged = await writeBackup(backupStore, 'forged!', { ...label, state: 'Unfinished' });
    const other = (await lockBackup({ ...backupStore, write }, forged, { lockDays: 2 })).versionList;

    const { backups, suspicion = '' } = await list(backupStore);
    assert.deepEqual(
      [backups.length, backups[0]?.isConflicting, backups[0]?.lockedUntil],
      [1, true, undefined],
    );
    for (const digest of [listDigest, other.digest ?? ''])
      assert.match(suspicion, RegExp(`${digest} locked/`));
    for (const choice of [{}, { id: label.id }])
      await assert.rejects(readAsUser(choice), /2 different versions/);
    await assert.rejects(readBackup(backupStore, label), /pass --list-digest/);
    assert.equal(await readBackup(backupStore, label, versionList), 'genuine');

    const newer = await writeBackup(backupStore, 'false', full, 2);
    const next = await lockBackup(backupStore, newer, { previous: versionList, retention: { keep: 2 } });
    assert.match(next.warning ?? '', RegExp(`${other.path} names other versions of backup ${label.id}`));
    for (const choice of [{}, { id: label.id }])
      assert.equal(await readAsUser({ ...choice, listDigest }), 'genuine');
    assert.equal((await list(backupStore, listDigest)).backups.length, 1);
    await assert.rejects(readAsUser({ id: newer.id, listDigest }), /does not have backup/);
    await assert.rejects(
      readAsUser({ listDigest: `sha256:${'0'.repeat(64)}` }),
      /no version list .* has the digest/,
    );
  });

  it('reads a backup although the oldest list omits its data', async () => {
    const { place, access, backupStore, versions, readAsUser } = await open('omitted');
    const label = await writeBackup(backupStore, 'whole');
    const { versionList } = await lockBackup(backupStore, label);
    const content = await readVersionList(
      versions,
      { ...versionList, versionId: versionList.versionID },
      signal,
    );
    const files = content.files.filter(({ path }) => !path.includes('/data/'));
    const write = writeBackdated(place, access);
    await writeVersionList({ ...backupStore, write }, 'false', { ...content, files }, signal);
    assert.equal(await readAsUser({ id: label.id }), 'whole');
  });

  it('shows the end of a lock as the server has it, whatever a list claims', async () => {
    const { backupStore, versions } = await open('claimed');
    const label = await writeBackup(backupStore, 'kept', full);
    const { lockedUntil, versionList } = await lockBackup(backupStore, label);
    const content = await readVersionList(
      versions,
      { ...versionList, versionId: versionList.versionID },
      signal,
    );
    const untilMs = 1_000 * Math.floor((Date.now() + 30 * dayMs) / 1_000);
    const files = content.files.map((file) => ({ ...file, untilMs }));
    const { path } = await writeVersionList(backupStore, label.id, { ...content, files }, signal);
    const claim = (await versions.list('locked', signal)).find((one) => one.path === path) ?? assert.fail();
    await versions.lock(claim, untilMs, signal);
    assert.equal((await list(backupStore)).backups[0]?.lockedUntil, lockedUntil);

    const next = await lockBackup(backupStore, label, {
      previous: { path, versionID: claim.versionId },
      lockDays: 4,
    });
    assert.match(next.warning ?? '', /removed or shortened a lock/);
    assert.equal((await list(backupStore)).backups[0]?.lockedUntil, next.lockedUntil);
  });

  it('goes on locking a retained backup whose snapshots were forgotten and pruned, and reports it', async () => {
    const { backupStore, versions, openAsUser } = await open('forgotten');
    const retention = { keep: 2 };
    const first = await writeBackup(backupStore, 'first');
    const { versionList } = await lockBackup(backupStore, first);
    const forgotten = await deleteSnapshots(backupStore, first);
    assert.match((await list(backupStore)).suspicion ?? '', /someone has deleted .*snapshots/);
    const second = await writeBackup(backupStore, 'second', {}, 2);
    await new Repository({ backupStore, key: undefined }, first.repository ?? '').prune({ signal });

    const next = await lockBackup(backupStore, second, { previous: versionList, lockDays: 8, retention });
    assert.match(next.warning ?? '', RegExp(`deleted or overwritten .* of backup ${first.id}`));
    const snapshots = await versions.list(`${first.repository ?? ''}/snapshots`, signal);
    const hidden = snapshots.find(({ path }) => path === forgotten[0]) ?? assert.fail();
    assert.equal(await versions.readLock(hidden, signal), Date.parse(next.lockedUntil));
    assert.equal((await list(backupStore)).backups.at(-1)?.lockedUntil, next.lockedUntil);
    const opened = await openAsUser({ id: first.id, listDigest: next.versionList.digest ?? '' });
    assert.equal(await text(opened.directory.read(opened.index.store, signal)), 'first');
    const repository = opened.directory.openRepository(first.repository ?? '');
    assert.equal(await repository.findDamage([1, 1], { signal }), undefined);
  });

  it('lists no backup as locked that lost a file before its lock, and ignores a file that was added to one', async () => {
    const { backupStore } = await open('incomplete');
    const retention = { keep: 3 };
    const kept = await writeBackup(backupStore, 'kept', full);
    const { versionList: previous } = await lockBackup(backupStore, kept);
    await backupStore.write(kept.id, 'added', Readable.from([Buffer.from('x')]), signal);
    const lost = await writeBackup(backupStore, 'lost', full, 3);
    await backupStore.remove(lost.id, 'store.tar', signal);
    const newest = await writeBackup(backupStore, 'newest', full, 3);
    const { warning } = await lockBackup(backupStore, newest, { previous, retention });
    assert.match(warning ?? '', RegExp(`^backup ${lost.id} cannot be restored[^;]*$`));
    const { backups } = await list(backupStore);
    assert.deepEqual(
      backups.map(({ lockedUntil }) => lockedUntil !== undefined),
      [true, false, true],
    );
  });
}
