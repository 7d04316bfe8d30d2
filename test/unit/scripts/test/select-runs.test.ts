import assert from 'node:assert/strict';
import { globSync } from 'node:fs';

import { root } from '../../../../scripts/root.ts';
import { levels } from '../../../../scripts/test/levels.ts';
import { planRuns, type Run } from '../../../../scripts/test/plan-runs.ts';
import { durations, lastPasses } from '../../../../scripts/test/records.ts';
import { selectRuns } from '../../../../scripts/test/select-runs.ts';
import { extraSetup, listSetupSteps } from '../../../../scripts/test/setup-steps.ts';
import { weights } from '../../../../scripts/test/weights.ts';

const runs = planRuns(levels, globSync('test/**/*.test.ts', { cwd: root }));
const changed = 'slow/waits.test.ts';
const names = (some: readonly Run[]) => some.map(({ name }) => name).toSorted();
const select = (request: Partial<Parameters<typeof selectRuns>[0]>) =>
  selectRuns(
    { suite: 'basic', words: [], failed: false, lanes: 6, minutes: undefined, ...request },
    {
      runs,
      describe: (run) => ({
        run,
        seconds: run.name === changed ? 100 : 200,
        isChanged: run.name === changed,
        passedAt: undefined,
      }),
      failedNames: ['fuzz', 'unit', 'removed'],
      cpus: 2,
    },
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

  it('fills the given minutes on each CPU, and starts the changed run first', () => {
    const selected = select({ suite: 'long', minutes: 4 });
    assert.deepEqual([selected.length, selected[0]?.name], [2, changed]);
  });

  it('rejects a word that names no test', () => {
    assert.throws(() => select({ words: ['unit', 'smok'] }), /"smok" is not a level.* smoke,/);
  });

  it('has an entry in the record of passes for every long run', () => {
    const passes = lastPasses.read();
    const unrecorded = runs.filter(({ name, level }) => level.isLong && passes[name] === undefined);
    assert.deepEqual(names(unrecorded), [], 'run it once, and commit the record: npm run test:long -- FILE');
  });

  it('has a declared weight for every level', () => {
    assert.deepEqual(
      levels.filter(({ name }) => !(name in weights)),
      [],
    );
  });

  it('has no record, weight or exception for a run that is gone', () => {
    const known = new Set([...runs, ...levels].map(({ name }) => name));
    const listed = [durations.read(), lastPasses.read(), weights].flatMap((one) => Object.keys(one));
    listed.push(...Object.values(extraSetup).flat());
    assert.deepEqual(
      listed.filter((name) => !known.has(name)),
      [],
    );
  });
});
