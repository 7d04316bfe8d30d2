import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { formatTarHeader, tarEnd, tarPadding } from '../../../../src/base/tar/header.ts';
import { checkPulledTree } from '../../../../src/cli/instance/shared/check-pulled-tree.ts';

function entry(type: string, name: string, content = '', prefix = ''): Buffer {
  const header = Buffer.from(
    formatTarHeader({ name: Buffer.from(name).toString('latin1'), sizeBytes: content.length }, 0),
  );
  header.write(`        ${type}`, 148);
  header.write(prefix, 345);
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  );
  return Buffer.concat([header, Buffer.from(content), tarPadding(content.length)]);
}

/** In pieces that fit no block. */
function check(archive: Buffer, top = 'log'): Promise<Buffer> {
  const pieces = archive.toString('latin1').match(/.{1,77}/gs) ?? [];
  return buffer(checkPulledTree(Readable.from(pieces.map((piece) => Buffer.from(piece, 'latin1'))), top));
}

describe('cli: a directory archive that is pulled from a hostile instance', () => {
  for (const top of ['log', '.', 'büro']) {
    it(`passes unchanged if it contains only the requested directory ${top}`, async () => {
      const archive = Buffer.concat([
        ...[entry('5', `${top}/`), entry('5', `${top}/old/`), entry('0', `${top}/old/a`, 'text')],
        ...[entry('x', 'records', '15 uid=3000000\n'), entry('2', `${top}/link`), tarEnd],
      ]);
      assert.deepEqual(await check(archive, top), archive);
    });
  }

  const file = entry('0', 'log/a');
  for (const [what, entries, want] of [
    ['a file beside it', [entry('0', '.profile')], /not requested/],
    ['a way up', [entry('5', 'log/../')], /not requested/],
    [
      'a way through a link',
      [entry('5', 'log/l/'), entry('2', 'log/l'), entry('0', 'log/l/a')],
      /not requested/,
    ],
    ['a way through what an earlier pull has left', [entry('0', 'log/l/a')], /not requested/],
    ['another name in a record', [entry('x', 'records', '17 path=.profile\n'), file], /not requested/],
    [
      'another name in a record of GNU',
      [entry('x', 'records', '21 GNU.sparse.name=a\n'), file],
      /unknown form/,
    ],
    ['a prefix', [entry('0', 'log/a', '', '.ssh')], /unknown form/],
    ['a device', [entry('4', 'log/sda')], /not a file, directory/],
    ['a hard link', [entry('1', 'log/key')], /not a file, directory/],
    [
      'a directory with content, which tar reads as entries',
      [entry('5', 'log/d/', 'x')],
      /not a file, directory/,
    ],
    ['a file that tar takes for a directory', [entry('0', 'log/d/', 'x')], /not requested/],
  ] as const) {
    it(`is refused with ${what}`, () =>
      assert.rejects(check(Buffer.concat([entry('5', 'log/'), ...entries, tarEnd])), want));
  }

  it('is refused if it is truncated', () => assert.rejects(check(entry('5', 'log/')), /is truncated/));
});
