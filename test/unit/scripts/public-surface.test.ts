import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../scripts/root.ts';
import { readSurface } from '../../../scripts/surface/read-surface.ts';
import { findBreaks, snapshotFile, type Surface } from '../../../scripts/surface/surface.ts';

describe('the public surface', () => {
  it('has every command, alias, flag, field, reason and column of the snapshot', async function () {
    this.timeout(60_000);
    const promised = JSON.parse(await readFile(join(root, snapshotFile), 'utf8')) as Surface; // written by update-surface.ts
    assert.deepEqual(findBreaks(promised, await readSurface(promised)), []);
  });

  const build = (flags: string, columns: string): Surface => ({
    sets: { list: flags.split(' ') },
    sequences: { table: columns.split(' ') },
  });
  const cases = [
    ['allows additions', build('-c -b -a', 'NAME AGE NEW'), []],
    ['reports a removed name', build('-a', 'NAME AGE'), ['list: -b was removed']],
    ['reports a removed column', build('-a -b', 'NAME'), ['table: [NAME, AGE] became [NAME]']],
    ['reports swapped columns', build('-a -b', 'AGE NAME'), ['table: [NAME, AGE] became [AGE, NAME]']],
    [
      'reports an inserted column',
      build('-a -b', 'NAME X AGE'),
      ['table: [NAME, AGE] became [NAME, X, AGE]'],
    ],
    [
      'reports a removed subject',
      { sets: {}, sequences: {} },
      ['list: -a was removed', 'list: -b was removed', 'table: [NAME, AGE] became []'],
    ],
  ] as const;
  for (const [name, current, want] of cases) {
    it(name, () => {
      assert.deepEqual(findBreaks(build('-a -b', 'NAME AGE'), current), want);
    });
  }
});
