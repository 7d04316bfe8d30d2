import assert from 'node:assert/strict';
import { describeSchedule } from '../../../../src/reconcilers/snapshot/describe-schedule.ts';
import { buildCondition, buildInstance } from '../../../support/build-objects.ts';

describe('reconcilers/snapshot/describe-schedule', () => {
  const refused = [buildCondition('SnapshotsTaken', { status: 'False', reason: 'SnapshotRefused' })];
  const snapshot = (name: string, reason: string, creationTimestamp = '2025-01-01T00:00:00Z') => ({
    metadata: { name: `db.${name}`, creationTimestamp },
    spec: { of: { kind: 'Instance', name: 'db' } },
    status: { conditions: [buildCondition('Ready', { reason })] },
  });
  for (const [title, schedule, conditions, attempt, snapshots, want] of [
    ['reports a refusal', '@hourly', [], { refusal: 'exceeded quota' }, [], 'SnapshotRefused'],
    [
      'keeps it until the next one is due',
      '@hourly',
      refused,
      'NotDue',
      [snapshot('auto-1', 'Taken')],
      'SnapshotRefused',
    ],
    ['ends it with the next snapshot', '@hourly', refused, 'Created', [], undefined],
    [
      'ends it after a write conflict too',
      '@hourly',
      refused,
      'NotDue',
      [snapshot('auto-1', 'Taken', '2027-01-01T00:00:00Z')],
      undefined,
    ],
    ['ends it with the schedule', undefined, refused, 'NotDue', [], undefined],
    [
      'reports that the newest has failed',
      '@hourly',
      [],
      'NotDue',
      [snapshot('auto-2', 'Failed'), snapshot('auto-1', 'Taken')],
      'SnapshotFailed',
    ],
    [
      "ignores an older failure, and a user's",
      '@hourly',
      [],
      'NotDue',
      [snapshot('auto-1', 'Failed'), snapshot('auto-2', 'Taken'), snapshot('own', 'Failed')],
      undefined,
    ],
  ] as const)
    it(title, () => {
      const source = buildInstance('db', { spec: { snapshots: { schedule } }, status: { conditions } });
      assert.equal(describeSchedule(source, attempt, snapshots)?.reason, want);
    });
});
