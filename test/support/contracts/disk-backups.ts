import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import type { StoredFile } from '../../../src/backup/backup-index.ts';
import type { DiskWarning } from '../../../src/backup/backup-writer.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { Repository } from '../../../src/backup/restic/repository.ts';
import { saveDiskIncrementally } from '../../../src/backup-agent/save-disk-incrementally.ts';
import type { SnapshotRef } from '../../../src/hostagent/storage/driver.ts';
import type { ChangeTrackedSnapshot } from '../../../src/hostagent/storage/change-tracked-snapshot.ts';
import type { TransferEnd } from './transfer-contract.ts';

const work = { signal: new AbortController().signal, onProgress: () => undefined };

/** A real restic repository, to which snapshots are saved in pieces. */
export async function openDiskBackups() {
  const directory = mkdtempSync(join(tmpdir(), 'muster-pieces-'));
  const workDirectory = join(directory, 'work');
  const backupStore = openDirectoryStore(directory);
  const repository = new Repository({ backupStore, key: undefined, workDirectory }, 'test.restic');
  await repository.create(work);
  const warnings: DiskWarning[] = [];
  const read = (saved: StoredFile) => buffer(new BackupDirectory(backupStore, 'id').read(saved, work.signal));

  function saveOpened(snapshot: ChangeTrackedSnapshot, schedule = 'hourly') {
    const disk = { snapshot, pool: 'pool', volume: 'volume', file: 'disk.pieces', metadata: Buffer.alloc(0) };
    const warn = (warning: DiskWarning) => void warnings.push(warning);
    return saveDiskIncrementally(
      { ...disk, label: { id: 'id', schedule }, repository, workDirectory, warn },
      work,
    );
  }

  return {
    directory,
    warnings,
    read,
    saveOpened,
    async save({ driver, pool }: TransferEnd, place: SnapshotRef, schedule?: string): Promise<StoredFile> {
      await using snapshot = (await driver.openTracked?.(pool, place, work.signal)) ?? assert.fail();
      const saved = await saveOpened(snapshot, schedule);
      assert.deepEqual(warnings, []);
      return saved ?? assert.fail();
    },
    /** Unpacks a backup with GNU tar, and runs the script in the result. */
    async runInRestored(saved: StoredFile, script: string): Promise<string> {
      const cwd = join(directory, 'restored');
      rmSync(cwd, { recursive: true, force: true });
      mkdirSync(cwd);
      const extract = "tar -x --numeric-owner --xattrs --xattrs-include='*' --warning=no-timestamp";
      return execFileSync('sh', ['-ec', `${extract}\n${script}`], {
        cwd,
        input: await read(saved),
        encoding: 'utf8',
      });
    },
    [Symbol.dispose]: () => rmSync(directory, { recursive: true }),
  };
}
