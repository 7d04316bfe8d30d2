import assert from 'node:assert/strict';

import type { Level } from '../../../../scripts/test/levels.ts';
import type { Run } from '../../../../scripts/test/plan-runs.ts';
import { fillBudget, type Candidate } from '../../../../scripts/test/rotation.ts';

const build = (name: string, given: Partial<Candidate> = {}, level: Partial<Level> = {}): Candidate => ({
  run: { name, level: { name: 'long', what: '', timeoutMs: 1, isLong: true, ...level }, files: [] },
  seconds: 60,
  isChanged: false,
  passedAt: '2026-02-01T00:00Z',
  ...given,
});
const names = (runs: readonly Run[]) => runs.map(({ name }) => name);

describe('scripts/test/rotation', () => {
  it('selects changed tests first, then tests that never passed, then the least recently passed', () => {
    const candidates = [
      build('recent'),
      build('old', { passedAt: '2026-01-01T00:00Z' }),
      build('never', { passedAt: undefined }),
      build('changed', { passedAt: '2026-03-01T00:00Z', isChanged: true }),
    ];
    assert.deepEqual(names(fillBudget(candidates, 180, 1)), ['changed', 'never', 'old']);
  });

  it('fills each parallel lane, and skips a test run that would exceed the time budget', () => {
    const candidates = Object.entries({ a: 101, b: 70, c: 60, d: 50, e: 40 }).map(([name, seconds]) =>
      build(name, { seconds }),
    );
    assert.deepEqual(names(fillBudget(candidates, 100, 2)), ['b', 'c', 'e']);
  });

  it('counts a test run that needs the host exclusively against every parallel lane', () => {
    assert.deepEqual(names(fillBudget([build('a', {}, { isTimed: true }), build('b')], 100, 2)), ['a']);
  });

  it('counts two minutes for a new test run of unknown duration', () => {
    const added = build('new', { seconds: undefined, passedAt: undefined, isChanged: true });
    assert.deepEqual(names(fillBudget([build('a'), added], 150, 1)), ['new']);
  });
});
