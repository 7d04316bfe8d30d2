import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupStore } from '../../../src/backup/backup-store.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { Repository } from '../../../src/backup/restic/repository.ts';
import { findCondaTool } from '../../support/clients/conda-tools.ts';

// Longer than the five minutes after which a current restic aborts a request by default.
const stallMs = 320_000;

describe('backups to a destination that stalls', function () {
  this.timeout(stallMs + 180_000);
  const searched = process.env['PATH'] ?? '';
  let directory = '';
  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-stall-'));
    process.env['PATH'] = `${path.dirname(findCondaTool('bin/restic'))}:${searched}`;
  });
  after(async () => {
    process.env['PATH'] = searched;
    await rm(directory, { recursive: true });
  });

  it('waits for a write that takes more than five minutes', async () => {
    const work = { signal: AbortSignal.timeout(stallMs + 150_000) };
    const store = openDirectoryStore(directory);
    let stall: Promise<void> | undefined;
    const write: BackupStore['write'] = async (below, file, chunks, signal) => {
      await store.write(below, file, chunks, signal);
      if (below.includes('/data/')) await (stall ??= sleep(stallMs, undefined, work));
    };
    const repository = new Repository({ backupStore: { ...store, write }, key: undefined }, 'one.restic');
    const content = randomBytes(100_000);
    await repository.create(work);
    const item = { file: 'disk', backup: 'first', host: 'nightly' };
    const { snapshot } = await repository.save(item, Readable.from([content]), work);
    assert.deepEqual(await buffer(repository.read({ snapshot, file: 'disk' }, work.signal)), content);
  });
});
