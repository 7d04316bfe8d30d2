import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { formatTarHeader, readTarHeader } from '../../../src/base/tar/header.ts';
import { packTexts, parseTar, streamFile } from '../../../src/base/tar/plain-files.ts';

describe('base/tar/plain-files', () => {
  const stream = (sizeBytes: number): Promise<Buffer> => {
    const content = Readable.from([Buffer.alloc(600, 'a'), Buffer.from('b')]);
    return buffer(streamFile({ name: 'backup/disk', sizeBytes }, content, 1_700_000_000_000));
  };
  const texts = { 'backup/empty': '', 'backup/index.json': '{}' };
  let archive: Buffer;

  before(async () => {
    archive = Buffer.concat([await stream(601), packTexts(Object.entries(texts), 1_700_000_000_000)]);
  });

  it('writes archives that GNU tar reads', () => {
    const tar = (...words: readonly string[]): string =>
      execFileSync('tar', words, { input: archive, encoding: 'utf8' });
    assert.equal(tar('-tf', '-'), 'backup/disk\nbackup/empty\nbackup/index.json\n');
    assert.equal(tar('-xOf', '-', 'backup/disk'), `${'a'.repeat(600)}b`);
  });

  it('reads what it has written', () => {
    const files = [...parseTar(archive)].map(([name, content]) => [name, content.toString()]);
    assert.deepEqual(files, Object.entries({ 'backup/disk': `${'a'.repeat(600)}b`, ...texts }));
  });

  it('refuses a content of another size than its header has', async () => {
    for (const sizeBytes of [600, 602]) await assert.rejects(stream(sizeBytes), /changed while it was read/);
  });

  it('refuses a truncated file, and one that is not an archive', () => {
    for (const length of [700, 1_536, 100])
      assert.throws(() => parseTar(archive.subarray(0, length)), /is truncated/);
    assert.throws(() => parseTar(Buffer.alloc(2_000, 'x')), /not a tar archive/);
  });

  it('supports entries larger than 8 GiB', () => {
    const entry = { name: 'backup/disk', sizeBytes: 20 * 1024 ** 4 };
    assert.deepEqual(readTarHeader(formatTarHeader(entry, 0)), entry);
  });
});
