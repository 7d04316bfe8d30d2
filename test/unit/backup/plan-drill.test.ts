import assert from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import type { BackupSchedule } from '../../../src/api/generated/backup-schedule.ts';
import { chooseInstancesToDrill, planDrill, reportDrill } from '../../../src/backup/drill/plan-drill.ts';

const nowMs = Date.parse('2027-01-03T05:00:10Z');
const due = '2027-01-03T05:00:00Z';
const running = { id: 'old', startedAt: due };
const daily = { drill: { schedule: '0 5 * * *' } };
const build = (
  spec: Partial<BackupSchedule['spec']>,
  status: BackupSchedule['status'] = {},
): BackupSchedule => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'BackupSchedule',
  metadata: { name: 'nightly', uid: 'u' },
  spec: { to: '/backups', ...spec },
  status,
});
const named = (name: string) => ({ namespace: 'default', name });
const result = (name: string, passed: boolean) => ({
  ...named(name),
  backup: 'b',
  passed,
  durationSeconds: 1,
  message: 'why',
});

describe('backup: a restore drill', () => {
  for (const [title, stored, starts] of [
    ['starts at its time', build(daily, { drill: { nextRunAt: due } }), true],
    ['does not start before its time', build(daily), false],
    ['does not start once its schedule is removed', build({}, { drill: { nextRunAt: due } }), false],
    [
      'does not start while suspended',
      build({ ...daily, suspend: true }, { drill: { nextRunAt: due } }),
      false,
    ],
    ['starts on request while suspended', build({ drill: { run: 'a' }, suspend: true }), true],
    ['handles a request once', build({ drill: { run: 'a' } }, { drill: { request: 'a' } }), false],
    ['repeats an interrupted drill', build(daily, { drill: { running } }), true],
  ] as const) {
    it(title, () => assert.equal(planDrill(stored, 'new', nowMs).drill?.running?.id === 'new', starts));
  }

  it('stays due while a backup runs', () => {
    const stored = build(daily, { running, drill: { nextRunAt: due } });
    assert.deepEqual(planDrill(stored, 'new', nowMs), stored.status);
  });

  it('fails at the second interruption', () => {
    const repeated = planDrill(build(daily, { drill: { running } }), 'second', nowMs);
    const status = planDrill(build(daily, repeated), 'third', nowMs);
    assert.deepEqual(
      [status.drill?.running, findCondition(status, 'Restorable')?.status],
      [undefined, 'False'],
    );
  });

  it('tests the instances in rotation, and retests a failed instance until it passes', () => {
    let stored = build({ drill: { sample: 2 } });
    const samples = ['b', 'b', '', ''].map((broken) => {
      const { sample, cursor } = chooseInstancesToDrill(['e', 'd', 'c', 'b', 'a'].map(named), stored);
      const results = sample.map(({ name }) => result(name, name !== broken));
      stored = { ...stored, status: reportDrill(stored, running, { results, cursor }, nowMs) };
      return `${sample.map(({ name }) => name).join('')} ${stored.status?.drill?.lastRun?.state}`;
    });
    assert.deepEqual(samples, ['ab Failed', 'bcd Failed', 'bea Passed', 'bc Passed']);
  });
});
