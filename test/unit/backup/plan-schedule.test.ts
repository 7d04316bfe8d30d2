import assert from 'node:assert/strict';
import type { BackupSchedule, BackupScheduleStatus } from '../../../src/api/generated/backup-schedule.ts';
import { backupHeaderFormats } from '../../../src/backup/backup-index.ts';
import {
  chooseFormat,
  planSchedule,
  buildStatusAfterRestore,
  buildStatusAfterRun,
} from '../../../src/backup/plan-schedule.ts';
import { evaluateBackups } from '../../../src/cli/doctor/evaluate-maintenance.ts';

const at = (day: number, time = '12:00'): string => `2026-01-0${day}T${time}:00Z`;
const nowMs = Date.parse(at(5));
const running = { id: 'old', startedAt: at(5, '03:00') };
const lastComplete = { id: 'good', startedAt: at(4, '03:00'), verifiedAt: at(4, '03:10'), sizeBytes: 1 };

function build(spec: Partial<BackupSchedule['spec']>, status: BackupScheduleStatus): BackupSchedule {
  const metadata = { name: 'nightly', creationTimestamp: at(1) };
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'BackupSchedule',
    metadata,
    spec: { to: '/b', keySecretName: 'key', schedule: '0 3 * * *', ...spec },
    status,
  };
}

describe('backup: a schedule', () => {
  const interrupted = { ...running, state: 'Interrupted', endedAt: at(5), message: '' } as const;
  for (const [what, spec, status, begins] of [
    ['that is new', {}, {}, false],
    ['whose time has not come', {}, { nextRunAt: at(6) }, false],
    ['whose time has come, days ago', {}, { nextRunAt: at(2) }, true],
    ['that is suspended', { suspend: true }, { nextRunAt: at(2) }, false],
    ['that is suspended, and run by hand', { suspend: true, run: 'b' }, { request: 'a' }, true],
    ['whose request is done', { run: 'a' }, { request: 'a' }, false],
    ['whose request was taken away', {}, { request: 'a' }, false],
    ['that was interrupted', {}, { running }, true],
    ['that was interrupted twice', {}, { running, lastRun: interrupted }, false],
  ] as const)
    it(`${what} ${begins ? 'begins a' : 'begins no'} run`, () => {
      const planned = planSchedule(build(spec, status), 'new', nowMs);
      assert.equal(planned.running?.id, begins ? 'new' : undefined);
      assert.equal(planned.nextRunAt, 'suspend' in spec ? undefined : at(6, '03:00'));
    });

  it('stops reporting an object lock when its destination changes', () => {
    const status = { lockedUntil: at(9), versionList: { to: '/b' } };
    const dates = ['/b', '/c'].map((to) => planSchedule(build({ to }, status), 'new', nowMs).lockedUntil);
    assert.deepEqual(dates, [at(9), undefined]);
  });

  it('reports the backup that it was restored from as its last backup, and not the previous run', () => {
    const lastRun = { ...interrupted, id: 'before', state: 'Failed' } as const;
    const stored = build({}, { running, lastRun, lastComplete });
    const label = {
      ...running,
      format: backupHeaderFormats.Full,
      clusterId: 'own',
      schedule: 'nightly',
      isEncrypted: false,
    } as const;
    const say = (id: string, state: 'Complete' | 'Partial') => {
      const status = buildStatusAfterRestore(stored, { ...label, id, state });
      return `${status.lastRun?.state} ${status.lastComplete?.id}`;
    };
    assert.deepEqual(
      [say('old', 'Complete'), say('old', 'Partial'), say('of-another', 'Complete')],
      ['Complete old', 'Partial good', 'Failed good'],
    );
  });

  it('keeps its last complete backup through a failure, and is overdue when a second run was due', () => {
    const status = buildStatusAfterRun(
      build({}, { running, lastComplete }),
      running,
      { failure: 'disk full' },
      nowMs,
    );
    assert.deepEqual(
      [status.running, status.lastComplete, status.overdueAt],
      [undefined, lastComplete, at(6, '03:00')],
    );
    const evaluate = (ms: number) =>
      evaluateBackups([build({}, status)], ms).map(({ state, message }) => `${state}: ${message}`);
    assert.deepEqual(evaluate(nowMs), [
      `warning: the newest complete backup is from ${at(4, '03:00')}; old: disk full`,
    ]);
    assert.match(evaluate(Date.parse(at(6))).join(), /^bad: overdue/);
  });
});

describe('backup: the format of a schedule', () => {
  const reconciled = planSchedule(build({}, {}), 'id', nowMs);
  for (const [what, spec, status, want] of [
    ['that is new', {}, {}, 'Incremental'],
    ['of an earlier release', {}, reconciled, 'Full'],
    [
      'whose owner asks for another',
      { format: 'Incremental' },
      { ...reconciled, format: 'Full' },
      'Incremental',
    ],
    ['whose owner has removed that request', {}, { ...reconciled, format: 'Incremental' }, 'Incremental'],
  ] as const)
    it(`${what} is ${want}`, () => assert.equal(chooseFormat(build(spec, status)), want));
});
