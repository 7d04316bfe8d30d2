import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { backupHeaderFormats, type BackupHeader } from '../../../src/backup/backup-index.ts';
import type { BackupStore, BucketAccess } from '../../../src/backup/backup-store.ts';
import { nameBackup } from '../../../src/backup/catalog.ts';
import {
  lockBackups,
  requireVersionedStore,
  type LockRequest,
} from '../../../src/backup/lock/lock-backups.ts';
import { findExpiredBackup } from '../../../src/backup/lock/locked-backups.ts';
import type { OwnVersionList } from '../../../src/backup/lock/version-list.ts';
import { openBackupAtDestination } from '../../../src/backup/open-backup-destination.ts';
import { runBackup } from '../../../src/backup/run-backup.ts';
import { openS3Store } from '../../../src/backup/s3-store.ts';
import { createLockingBucket, deleteAllVersions } from '../servers/locking-bucket.ts';
import { createFakeFleet } from '../workloads/fake-fleet.ts';

const { signal } = new AbortController();
const dayMs = 86_400_000;
const report = () => Promise.resolve();

/** Writes a backup whose store is `content`, and removes the schedule's others beyond `keep`. */
export async function writeBackup(
  backupStore: BackupStore,
  content: string,
  own: Partial<BackupHeader> = {},
  keep = 1,
  /** Each gets a repository of its own. */
  disks: readonly string[] = [],
) {
  const label: BackupHeader = {
    id: nameBackup('offsite', Date.now()),
    startedAt: new Date().toISOString(),
    clusterId: 'c',
    schedule: 'offsite',
    isEncrypted: false,
    format: backupHeaderFormats.Incremental,
    state: 'Unfinished',
    ...own,
  };
  const deps = {
    ...createFakeFleet(Object.fromEntries(disks.map((name) => [name, 'n1'])), () => content).deps,
    packStore: () => Promise.resolve(Readable.from([Buffer.from(content)])),
  };
  const run = {
    place: { backupStore, key: undefined },
    label,
    spec: { keep },
    disksPerRepository: 1,
    report,
    warn: () => undefined,
  };
  return (await runBackup(deps, run, signal)).label;
}

/** Also returns the paths whose locks were set. */
export async function lockBackup(
  backupStore: BackupStore,
  label: BackupHeader,
  own: Partial<LockRequest> = {},
) {
  const paths: string[] = [];
  const versions = requireVersionedStore(backupStore);
  const lock: typeof versions.lock = (version, ...rest) => {
    paths.push(version.path);
    return versions.lock(version, ...rest);
  };
  const watched = { ...backupStore, versions: { ...versions, lock } };
  const nowMs = await versions.requireObjectLock(signal);
  const order = {
    backupStore: watched,
    label,
    lockDays: 1,
    retention: { keep: 1 },
    previous: undefined,
    nowMs,
    report,
    ...own,
  };
  return { ...(await lockBackups(order, signal)), paths };
}

export async function readBackup(
  backupStore: BackupStore,
  { id }: BackupHeader,
  versionList?: OwnVersionList,
): Promise<string> {
  const destination = { backupStore, key: undefined, versionList };
  const { directory, index } = await openBackupAtDestination(destination, id, signal);
  return text(directory.read(index.store, signal));
}

/** `plain` is a destination in the existing bucket `backups`, which has no Object Lock. */
export function describeLocks(server: () => { readonly plain: string; readonly access: BucketAccess }): void {
  async function open(name: string) {
    const { plain, access } = server();
    const place = await createLockingBucket(plain, name, access);
    return { place, access, backupStore: openS3Store(place, access) };
  }

  it('refuses a bucket without Object Lock by its name', async () => {
    const versions = requireVersionedStore(openS3Store(server().plain, server().access));
    await assert.rejects(
      versions.requireObjectLock(signal),
      /bucket backups on .* cannot lock backups: use a bucket/,
    );
  });

  it('extends the locks of reused data, lets pruned data expire, and then locks only new objects', async () => {
    const { place, access, backupStore } = await open('extended');
    const first = await writeBackup(backupStore, 'same');
    // As if it had been locked almost two days ago.
    const old = await lockBackup(backupStore, first, { nowMs: Date.now() - 2 * dayMs + 15_000 });
    const second = await writeBackup(backupStore, 'same');
    const extended = await lockBackup(backupStore, second, { previous: old.versionList });
    assert(extended.paths.some((path) => path.includes('/data/') && old.paths.includes(path)));
    assert(Math.abs(Date.parse(extended.lockedUntil) - Date.now() - 2 * dayMs) < 300_000);

    const third = await writeBackup(backupStore, 'same');
    const { paths, warning } = await lockBackup(backupStore, third, { previous: extended.versionList });
    assert.deepEqual([extended.warning, warning], [undefined, undefined]);
    assert.deepEqual(
      paths.filter((path) => extended.paths.includes(path)),
      [],
    );

    await delay(Math.max(0, Date.parse(old.lockedUntil) + 1_500 - Date.now()));
    assert.equal((await findExpiredBackup(backupStore, first.id, signal))?.label.id, first.id);
    const kept = await deleteAllVersions(place, access);
    assert.deepEqual(
      kept.toSorted(),
      [...extended.paths, ...paths].map((path) => `site (1)/${path}`).toSorted(),
    );
    for (const label of [second, third]) assert.equal(await readBackup(backupStore, label), 'same');
  });

  it('extends the locks of a retained backup that someone else has deleted', async () => {
    const { backupStore } = await open('deleted');
    const first = await writeBackup(backupStore, 'first', { format: backupHeaderFormats.Full });
    const { versionList: previous } = await lockBackup(backupStore, first);
    await backupStore.remove(first.id, 'backup.json', signal);
    const second = await writeBackup(backupStore, 'second', { format: backupHeaderFormats.Full });
    const { paths } = await lockBackup(backupStore, second, {
      previous,
      lockDays: 4,
      retention: { keep: 2 },
    });
    assert(paths.includes(`${first.id}/backup.json`) && paths.includes(`${first.id}/store.tar`));
  });

  it('locks each repository of a backup, and does not take its prunes for tampering', async () => {
    const { place, access, backupStore } = await open('spread');
    const first = await writeBackup(backupStore, 'first', {}, 1, ['a', 'b']);
    const { versionList: previous } = await lockBackup(backupStore, first);
    const second = await writeBackup(backupStore, 'second', {}, 1, ['a', 'b']);
    assert.equal((await lockBackup(backupStore, second, { previous })).warning, undefined);
    await deleteAllVersions(place, access);
    for (const [{ id, format }, content] of [
      [first, 'first'],
      [second, 'second'],
    ] as const) {
      const { directory, index } = await openBackupAtDestination({ backupStore, key: undefined }, id, signal);
      const read = await Promise.all(index.items.map((item) => text(directory.read(item, signal))));
      assert.deepEqual([format, read], [backupHeaderFormats.Spread, [content, content]]);
    }
  });

  it('accepts locks that are longer than its period', async () => {
    const { backupStore } = await open('shortened');
    const label = await writeBackup(backupStore, 'kept', { format: backupHeaderFormats.Full });
    const { lockedUntil } = await lockBackup(backupStore, label, { lockDays: 8 });
    assert.equal((await lockBackup(backupStore, label)).lockedUntil, lockedUntil);
  });
}
