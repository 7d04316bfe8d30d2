import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import { backupHeaderFormats } from '../../../src/backup/backup-index.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { createKeyText, parseKey } from '../../../src/backup/encryption.ts';
import { openBackup } from '../../../src/backup/open-backup.ts';
import { describeError } from '../../../src/base/describe-error.ts';

describe('backup: opening a backup from the CLI', () => {
  const { signal } = new AbortController();
  const id = 'nightly-20260101-000000-abcdef';
  let place = '';
  let keyText = '';
  let lines: string[] = [];

  async function open(keyFileContent: Buffer | string) {
    const keyFile = path.join(place, 'key');
    await writeFile(keyFile, keyFileContent);
    return openBackup(place, { keyFile }, { environment: {}, report: (line) => lines.push(line) }, signal);
  }

  beforeEach(async () => {
    [place, keyText, lines] = [
      await mkdtemp(path.join(tmpdir(), 'muster-backup-')),
      await createKeyText(),
      [],
    ];
    const directory = new BackupDirectory(openDirectoryStore(place), id, await parseKey(keyText, 'key'));
    const restic = { repository: 'nightly-1.restic', snapshot: 'a'.repeat(64), addedBytes: 0 };
    await directory.writeIndex(
      { store: { file: 'store.tar', digest: '', sizeBytes: 0, restic }, items: [], missing: [] },
      signal,
    );
    const label = {
      id,
      clusterId: 'c',
      schedule: 'nightly',
      startedAt: '2026-01-01T00:00:00Z',
      isEncrypted: true,
    };
    await directory.writeLabel(
      { ...label, format: backupHeaderFormats.Incremental, state: 'Complete' },
      signal,
    );
  });
  afterEach(() => rm(place, { recursive: true }));

  it('finds its key among several, also in a file that Windows has saved', async () => {
    const text = `\uFEFF# old\n${await createKeyText()}${keyText}`.replaceAll('\n', '\r\n');
    for (const encoding of ['utf8', 'utf16le'] as const)
      assert.equal((await open(Buffer.from(text, encoding))).label.id, id);
  });

  it('warns of a newer backup whose label file is damaged', async () => {
    const newer = path.join(place, 'nightly-20260102-000000-abcdef');
    await mkdir(newer);
    await writeFile(path.join(newer, 'backup.json'), '');
    await open(keyText);
    assert.match(
      lines[0] ?? '',
      /skipping nightly-20260102-000000-abcdef: its backup.json is missing, damaged/,
    );
  });

  it('reports that the restic repository next to the backup is missing', async () => {
    const { directory, index } = await open(keyText);
    await assert.rejects(buffer(directory.read(index.store, signal)), /nightly-1.restic\/config is missing/);
  });

  it('names the real path in an error', async () => {
    await writeFile(path.join(place, 'file'), '');
    const failure = await openDirectoryStore(place).listTree('file', signal).then(String, describeError);
    assert.ok(failure.includes(path.join(place, 'file')) && !failure.includes('/proc/'), failure);
  });
});
