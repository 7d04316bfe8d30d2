import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { buildScheduledSnapshot, findSnapshotDueTime } from '../../../../src/reconcilers/snapshot/due.ts';
import { buildCondition, buildInstance } from '../../../support/build-objects.ts';

const build = (
  snapshots: Instance['spec']['snapshots'],
  state: 'Running' | 'Stopped' | 'Unknown' = 'Running',
) =>
  buildInstance('web', { spec: { snapshots }, status: { state }, creationTimestamp: '2026-12-20T00:00:00Z' });
const at = (time: string): number => Date.parse(`2026-12-21T${time}Z`);
const daily = { schedule: '0 3 * * *' };

describe('reconcilers/snapshot/due', () => {
  it('is due for a volume whose only fault is that its spec names another member', () => {
    const find = (reason: string) =>
      findSnapshotDueTime(
        {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'StorageVolume',
          metadata: { name: 'data', creationTimestamp: '2026-12-20T00:00:00Z' },
          spec: { pool: 'local', snapshots: daily },
          status: { conditions: [buildCondition('Ready', { status: 'False', reason })] },
        },
        at('03:00:00'),
      );
    assert.deepEqual([find('CannotMove'), find('Gone')], [at('03:00:00'), undefined]);
  });

  const cases = [
    { name: 'is due in its minute', instance: build(daily), now: '03:00:30', want: '03:00:00' },
    { name: 'is not due before', instance: build(daily), now: '02:59:59' },
    {
      name: 'is made up for after a short absence',
      instance: build(daily),
      now: '03:09:00',
      want: '03:00:00',
    },
    { name: 'is not made up for later', instance: build(daily), now: '03:10:30' },
    { name: 'is not due where nothing is said', instance: build(undefined), now: '03:00:00' },
    { name: 'is not due for what has stopped', instance: build(daily, 'Stopped'), now: '03:00:00' },
    {
      name: 'is due for what has stopped when that is wanted',
      instance: build({ ...daily, whenStopped: true }, 'Stopped'),
      now: '03:00:00',
      want: '03:00:00',
    },
    {
      name: 'is not due while nobody knows how the instance is',
      instance: build({ ...daily, whenStopped: true }, 'Unknown'),
      now: '03:00:00',
    },
    {
      name: 'is not due while a transfer holds the instance',
      instance: { ...build(daily), spec: { snapshots: daily, hold: 'run' } },
      now: '03:00:00',
    },
    {
      name: 'is not due for a time before the instance was made',
      instance: {
        ...build(daily),
        metadata: { name: 'web', creationTimestamp: '2026-12-21T03:01:00Z' },
      },
      now: '03:02:00',
    },
  ];
  for (const { name, instance, now, want } of cases) {
    it(name, () => {
      assert.equal(findSnapshotDueTime(instance, at(now)), want === undefined ? undefined : at(want));
    });
  }

  it("is named after its minute, and has the instance's expiry", () => {
    const { metadata, spec } = buildScheduledSnapshot(build({ ...daily, expiry: '7d' }), at('03:00:00'));
    assert.deepEqual(
      [metadata.name, metadata.namespace, spec],
      [
        'web.auto-20261221-0300',
        'default',
        { of: { kind: 'Instance', name: 'web' }, expiresAt: '2026-12-28T03:00:00Z' },
      ],
    );
  });

  it('is due after each start with @startup, and then by the rest of the schedule', () => {
    const instance = build({ schedule: '@startup, 0 3 * * *' });
    const started = { ...instance, status: { ...instance.status, startedAt: '2026-12-21T02:58:07Z' } };
    assert.deepEqual(
      ['02:58:30', '03:00:10', '03:20:00'].map((now) => findSnapshotDueTime(started, at(now))),
      [at('02:58:07'), at('03:00:00'), undefined],
    );
    assert.equal(buildScheduledSnapshot(started, at('02:58:07')).metadata.name, 'web.auto-20261221-025807');
  });
});
