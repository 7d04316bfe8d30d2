import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { formatTarHeader, readTarHeader } from '../../../src/base/tar/header.ts';
import { openArchive, writeArchive } from '../../../src/cli/export/archive.ts';

async function* piecesOf(...texts: readonly string[]): AsyncGenerator<Buffer> {
  for (const text of texts) yield await Promise.resolve(Buffer.from(text));
}

describe('cli/export/archive', () => {
  let directory: string;
  let archive: string;

  before(async () => {
    directory = mkdtempSync(path.join(tmpdir(), 'muster-archive-'));
    archive = path.join(directory, 'a.tar');
    const file = await open(archive, 'w');
    const writer = writeArchive(file, 1_700_000_000_000);
    await writer.add('backup/disk', piecesOf('a'.repeat(600), 'b'));
    await writer.add('backup/empty', piecesOf());
    await writer.add('backup/index.json', piecesOf('{}'));
    await writer.end();
    await file.close();
  });
  after(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  it('writes what others read', () => {
    assert.equal(
      execFileSync('tar', ['-tf', archive], { encoding: 'utf8' }),
      'backup/disk\nbackup/empty\nbackup/index.json\n',
    );
    const disk = execFileSync('tar', ['-xOf', archive, 'backup/disk'], { encoding: 'utf8' });
    assert.equal(disk, `${'a'.repeat(600)}b`);
  });

  it('reads what it has written', async () => {
    await using reader = await openArchive(archive);
    assert.deepEqual(reader.names, ['backup/disk', 'backup/empty', 'backup/index.json']);
    assert.equal((await Array.fromAsync(reader.read('backup/index.json'))).join(''), '{}');
    assert.equal((await Array.fromAsync(reader.read('backup/disk'))).join('').length, 601);
    assert.deepEqual(await Array.fromAsync(reader.read('backup/empty')), []);
    assert.throws(() => reader.read('backup/other'), /has no entry/);
  });

  it('refuses a file that is cut off, and what is no archive', async () => {
    const cut = path.join(directory, 'cut.tar');
    for (const length of [700, 1_536, 100]) {
      writeFileSync(cut, readFileSync(archive).subarray(0, length));
      await assert.rejects(openArchive(cut), /is truncated/);
    }
    writeFileSync(cut, 'x'.repeat(2_000));
    await assert.rejects(openArchive(cut), /not a tar archive/);
  });

  it('knows entries of more than 8 GiB', () => {
    const entry = { name: 'backup/disk', sizeBytes: 20 * 1024 ** 4 };
    assert.deepEqual(readTarHeader(formatTarHeader(entry, 0)), entry);
  });
});
