import assert from 'node:assert/strict';
import { globSync } from 'node:fs';

import { root } from '../../../../scripts/root.ts';
import { levels } from '../../../../scripts/test/levels.ts';
import { planRuns, type Run } from '../../../../scripts/test/plan-runs.ts';
import { durations } from '../../../../scripts/test/records.ts';
import { selectRuns } from '../../../../scripts/test/select-runs.ts';
import { extraSetup, listSetupSteps } from '../../../../scripts/test/setup-steps.ts';
import { weights } from '../../../../scripts/test/weights.ts';

const runs = planRuns(levels, globSync('test/**/*.test.ts', { cwd: root }));
const names = (some: readonly Run[]) => some.map(({ name }) => name).toSorted();
const select = (request: Partial<Parameters<typeof selectRuns>[0]>) =>
  selectRuns(
    { suite: 'basic', words: [], failed: false, ...request },
    { runs, seconds: { unit: 10, fuzz: 20 }, failedNames: ['fuzz', 'unit', 'removed'] },
  );

describe('scripts/test/select-runs', () => {
  it("has each short run in exactly one of CI's two commands, and no long one", () => {
    assert.deepEqual(
      names([...select({}), ...select({ suite: 'full' })]),
      names(runs.filter(({ level }) => !level.isLong)),
    );
  });

  it('installs only the basic tools for npm test', () => {
    assert.deepEqual(listSetupSteps('basic', select({})), [['setup', 'basic']]);
  });

  it('repeats the failed runs of any suite, or those among the named ones', () => {
    assert.deepEqual(names(select({ failed: true })), ['fuzz', 'unit']);
    assert.deepEqual(names(select({ failed: true, words: ['fuzz', 'smoke'] })), ['fuzz']);
  });

  it('starts the slowest run first, and counts one without a recorded duration as slow', () => {
    const order = select({ words: ['unit', 'fuzz', 'timing'] }).map(({ name }) => name);
    assert.deepEqual(order, ['timing', 'fuzz', 'unit']);
  });

  it('rejects a word that names no test', () => {
    assert.throws(() => select({ words: ['unit', 'smok'] }), /"smok" is not a level.* smoke,/);
  });

  it('has a declared weight for every level', () => {
    assert.deepEqual(
      levels.filter(({ name }) => !(name in weights)),
      [],
    );
  });

  it('has no record, weight or exception for a run that is gone', () => {
    const known = new Set([...runs, ...levels].map(({ name }) => name));
    const listed = [durations.read(), weights].flatMap((one) => Object.keys(one));
    listed.push(...Object.values(extraSetup).flat());
    assert.deepEqual(
      listed.filter((name) => !known.has(name)),
      [],
    );
  });
});
