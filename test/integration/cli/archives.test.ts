import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { apiError } from '../../../src/api/api-error.ts';
import { buildIndex } from '../../../src/api/formats/export-index.ts';
import { openExport } from '../../../src/cli/import/open-export.ts';
import { explainCorruptArchiveEntry } from '../../../src/restore/sources/export-source.ts';

describe('cli: archives', () => {
  let directory: string;
  const at = (name: string): string => join(directory, name);

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-archives-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  for (const format of ['gnu', 'pax'])
    it(`opens an export that was repacked with ./ paths in the format ${format}`, async () => {
      const disk = { digest: `sha256:${'0'.repeat(64)}`, metadataBytes: 1_024 };
      const volume = { name: 'data', spec: { pool: 'local' } };
      const index = buildIndex({ createdAt: '2030-01-01T00:00:00Z', volume, disk, snapshots: [] });
      mkdirSync(at('tree/backup'), { recursive: true });
      writeFileSync(at('tree/backup/index.json'), JSON.stringify(index));
      writeFileSync(at('tree/backup/disk'), 'content');
      execFileSync('tar', [`--format=${format}`, '-cf', at('a.tar'), '-C', at('tree'), '.']);
      await using archive = await openExport(at('a.tar'));
      assert.equal(await text(archive.disk.read()), 'content');
    });

  it('names the damaged disk, and passes other errors on', () => {
    const explain = (message: string) => () =>
      explainCorruptArchiveEntry('backup/disk', apiError('BadRequest', message));
    assert.throws(
      explain('[NotSupported] checking what admin sent: its digest is sha256:1, expected sha256:2'),
      { message: /^it is damaged: the digest of backup\/disk .*; copy the file again/ },
    );
    assert.throws(explain('exceeded quota'), { message: 'exceeded quota' });
  });

  it('removes an incomplete file at Ctrl-C, and still ends by that signal', function () {
    this.timeout(30_000);
    const module = new URL('../../../src/cli/shared/remove-on-signal.ts', import.meta.url).href;
    const script = `const { removeOnSignal } = await import('${module}');
      removeOnSignal('kept')[Symbol.dispose]();
      removeOnSignal('a.part');
      process.kill(process.pid, 'SIGINT');
      setTimeout(() => undefined, 20_000);`;
    for (const name of ['kept', 'a.part']) writeFileSync(at(name), '');
    const { signal } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { cwd: directory });
    assert.deepEqual([signal, existsSync(at('a.part')), existsSync(at('kept'))], ['SIGINT', false, true]);
  });
});
