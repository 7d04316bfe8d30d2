import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { levels } from '../../../scripts/test/levels.ts';

const docs = path.join(import.meta.dirname, '../../../docs');
const page = readFileSync(path.join(docs, 'features.md'), 'utf8');
const testLink = /\[([^\]]+)\]\((\.\.\/test\/[^)]+)\)/g;

const rows = [...page.matchAll(/^\| +(\d+) \|[^|]+\|([^|]+)\|(.*)\|$/gm)].map(
  ([, number = '', state = '', remarks = '']) => ({
    number: Number(number),
    state: state.replaceAll('*', '').trim(),
    reason: remarks.replaceAll(testLink, '').replaceAll('·', '').trim(),
    tests: [...remarks.matchAll(testLink)].map(([, words = '', file = '']) => ({ words, file })),
  }),
);
const count = (wanted: string): number => rows.filter(({ state }) => state === wanted).length;

function isQuoted({ words, file }: { readonly words: string; readonly file: string }): boolean {
  const whole = path.join(docs, file);
  const lines = existsSync(whole) ? readFileSync(whole, 'utf8').split('\n') : [];
  // A comment or an import is not a test's title.
  return lines.some((line) => line.includes(words) && !/^\s*(?:\/[/*]|\*|import )/.test(line));
}

/** Whether CI runs the file. */
function isAlwaysRun(file: string): boolean {
  const level = levels.find(({ name }) => path.normalize(file).startsWith(`../test/${name}/`));
  // test/smoke/guest.test.ts runs this one.
  return (
    file === '../test/guest/smoke.ts' || (level !== undefined && !level.isLong && file.endsWith('.test.ts'))
  );
}

describe('docs: the table of features', () => {
  it('omits no row, and counts the rows correctly', () => {
    assert.deepEqual(
      rows.filter(({ number }, index) => number !== index + 1),
      [],
    );
    const said = /of (\d+) features (\d+) are supported, and (\d+) partly/.exec(page)?.slice(1).map(Number);
    assert.deepEqual(said, [rows.length, count('yes'), count('partly')]);
  });

  it('cites a test for each supported feature, and a reason for every other feature', () => {
    const silent = rows.filter(({ state, tests, reason }) =>
      state === 'yes' ? tests.length === 0 : state !== 'partly' || reason === '',
    );
    assert.deepEqual(silent, []);
  });

  it('cites, for each supported feature, a test that CI runs on each commit', () => {
    const unchecked = rows.filter(
      ({ state, tests }) => state === 'yes' && !tests.some(({ file }) => isAlwaysRun(file)),
    );
    assert.deepEqual(unchecked, []);
  });

  it('cites only existing tests', () => {
    assert.deepEqual(
      rows.flatMap(({ tests }) => tests).filter((test) => !isQuoted(test)),
      [],
    );
  });
});
