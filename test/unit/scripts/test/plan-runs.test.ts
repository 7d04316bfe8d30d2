import assert from 'node:assert/strict';
import { globSync } from 'node:fs';

import { root } from '../../../../scripts/root.ts';
import { levels, type Level } from '../../../../scripts/test/levels.ts';
import { planRuns } from '../../../../scripts/test/plan-runs.ts';

const files = ['test/a/x/2.test.ts', 'test/a/x/1.test.ts', 'test/a/y/3.test.ts', 'test/b/4.test.ts'];

describe('scripts/test/plan-runs', () => {
  const cases: readonly { name: string; level: Partial<Level>; want: object }[] = [
    { name: 'runs a level in one process', level: {}, want: { a: [1, 2, 3] } },
    {
      name: 'sets files apart',
      level: { hasFilesApart: true },
      want: { 'a/x/1.test.ts': [1], 'a/x/2.test.ts': [2], 'a/y/3.test.ts': [3] },
    },
    {
      name: 'sets directories apart',
      level: { hasDirectoriesApart: true },
      want: { 'a/x': [1, 2], 'a/y': [3] },
    },
  ];
  for (const { name, level, want } of cases) {
    it(name, () => {
      const runs = planRuns([{ name: 'a', what: '', timeoutMs: 1, ...level }], files);
      const found = runs.map((run) => [run.name, run.files.map((file) => Number(/\d/.exec(file)?.[0]))]);
      assert.deepEqual(Object.fromEntries(found), want);
    });
  }

  it('leaves no file of this repository out, and runs none twice', () => {
    const all = globSync('test/**/*.test.ts', { cwd: root });
    const planned = planRuns(levels, all).flatMap((run) => run.files);
    assert.deepEqual(planned.toSorted(), all.toSorted());
  });
});
