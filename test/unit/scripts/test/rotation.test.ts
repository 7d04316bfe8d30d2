import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { globSync } from 'node:fs';

import { root } from '../../../../scripts/root.ts';
import { readDurations } from '../../../../scripts/test/durations.ts';
import { levels, type Level } from '../../../../scripts/test/levels.ts';
import { planRuns, type Run } from '../../../../scripts/test/plan-runs.ts';
import {
  chooseShare,
  divideIntoShares,
  maxShareSeconds,
  notRotated,
} from '../../../../scripts/test/rotation.ts';

const buildRun = (name: string, level: Partial<Level> = { isLong: true }): Run => ({
  name,
  level: { name: 'long', what: '', timeoutMs: 1, ...level },
  files: [],
});
const divide = (runs: readonly Run[], durations: Record<string, number>) =>
  divideIntoShares(runs, durations).map((share) => share.map(({ name }) => name));

describe('scripts/test/rotation', () => {
  it('puts each run into one share, and fills no share beyond its limit', () => {
    const parts = { a: 0.25, b: 0.75, c: 0.5, d: 1, e: 0.5, f: 0.25 };
    const durations = Object.entries(parts).map(([name, part]) => [name, part * maxShareSeconds] as const);
    assert.deepEqual(
      divide(
        Object.keys(parts).map((name) => buildRun(name)),
        Object.fromEntries(durations),
      ),
      [['d'], ['b', 'a'], ['c', 'e'], ['f']],
    );
  });

  for (const [why, run, seconds] of [
    ['is not in a long level', buildRun('a', {}), 1],
    ['needs the machine to itself', buildRun('a', { isLong: true, isTimed: true }), 1],
    ['needs more than the set-up installs', buildRun('long/zfs.test.ts'), 1],
    ['exceeds a share', buildRun('a'), maxShareSeconds + 1],
    ['has no recorded duration', buildRun('a'), undefined],
  ] as const) {
    it(`leaves out a run that ${why}`, () => {
      assert.deepEqual(divide([run], seconds === undefined ? {} : { [run.name]: seconds }), []);
    });
  }

  it('reaches every share, and no other, over many commits', () => {
    const commits = Array.from({ length: 500 }, (_, index) => hash('sha1', String(index)));
    const chosen = new Set(commits.map((commit) => chooseShare(commit, 30)));
    assert.deepEqual(chosen, new Set(Array.from({ length: 30 }, (_, index) => index)));
  });

  it('has no duration or exception for a run that is gone', () => {
    const names = new Set(
      planRuns(levels, globSync('test/**/*.test.ts', { cwd: root })).map(({ name }) => name),
    );
    const listed = [...Object.keys(readDurations()), ...Object.keys(notRotated)];
    assert.deepEqual(
      listed.filter((name) => !names.has(name)),
      [],
    );
  });
});
