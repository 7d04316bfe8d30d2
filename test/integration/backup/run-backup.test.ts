import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import { backupHeaderFormats, type BackupHeader } from '../../../src/backup/backup-index.ts';
import type { BackupStore } from '../../../src/backup/backup-store.ts';
import { listBackups } from '../../../src/backup/catalog.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { runBackup } from '../../../src/backup/run-backup.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

describe('backup: a run', function () {
  this.timeout(120_000);
  const { signal } = new AbortController();
  let directory = '';
  let backupStore: BackupStore;
  beforeEach(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-backup-'));
    backupStore = openDirectoryStore(directory);
  });
  afterEach(() => rm(directory, { recursive: true }));

  function backUp(day: number) {
    const label: BackupHeader = {
      id: `nightly-2026010${day}-000000-abcdef`,
      startedAt: `2026-01-0${day}T00:00:00Z`,
      clusterId: 'c',
      schedule: 'nightly',
      isEncrypted: false,
      format: backupHeaderFormats.Incremental,
      state: 'Unfinished',
    };
    const deps = {
      clusterApi: answerWith([]),
      clock: systemClock,
      findEndpoint: () => undefined,
      packStore: () => Promise.resolve(Readable.from([Buffer.from('store')])),
      tryStore: () => Promise.resolve(),
    };
    const hooks = {
      report: () => Promise.resolve(),
      warn: (_reason: string, message: string) => assert.fail(message),
    };
    const run = { place: { backupStore, key: undefined }, label, spec: { keep: 1 }, ...hooks };
    return runBackup(deps, run, signal);
  }

  it('succeeds after a byte of the repository name in the newest label has flipped', async () => {
    const { label } = await backUp(1);
    const damaged = { ...label, repository: label.repository?.replace('.restic', '.rEstic') };
    await new BackupDirectory(backupStore, label.id).writeLabel(damaged, signal);
    const next = await backUp(2);
    assert.deepEqual(
      (await listBackups(backupStore, signal)).map(({ id, state }) => [id, state]),
      [[next.label.id, 'Complete']],
    );
  });

  it('verifies the next subset of the repository in each run', async () => {
    const labels = [await backUp(1), await backUp(2), await backUp(3)].map(({ label }) => label);
    assert.deepEqual(
      labels.map(({ checkedPart }) => checkedPart),
      [undefined, 1, 2],
    );
    assert.equal(new Set(labels.map(({ repository }) => repository)).size, 1);
  });

  it('fails rather than write an index that is too large to be read', async () => {
    const store = { file: 'x'.repeat(256 * 1024 ** 2), digest: '', sizeBytes: 0 };
    await assert.rejects(
      new BackupDirectory(backupStore, 'one').writeIndex({ store, items: [], missing: [] }, signal),
      /the index of the backup exceeds 256 MiB/,
    );
  });
});
