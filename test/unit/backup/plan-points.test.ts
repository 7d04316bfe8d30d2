import assert from 'node:assert/strict';
import { summarizeRestorePoint, inheritBackupsAnnotation } from '../../../src/api/cluster/restore-point.ts';
import type { BackupSchedule } from '../../../src/api/generated/backup-schedule.ts';
import type { BackupItem } from '../../../src/backup/backup-index.ts';
import {
  buildRestorePoints,
  groupItems,
  isRestorePointGranted,
} from '../../../src/backup/points/plan-points.ts';

const buildSchedule = (inherit = '', uid = 's'): BackupSchedule => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'BackupSchedule',
  spec: { to: '/vault' },
  metadata: { name: 'nightly', uid, annotations: { [inheritBackupsAnnotation]: inherit } },
});
const buildItem = (kind: BackupItem['kind'], namespace: string, name: string): BackupItem => ({
  kind,
  namespace,
  name,
  uid: name,
  file: 'disk',
  digest: 'digest',
  sizeBytes: 7,
});
const label = { id: 'one', startedAt: '2026-01-01T00:00:00Z' };

function build(items: readonly BackupItem[], currentUid: string, schedule = buildSchedule()) {
  const missing = [{ ...buildItem('Instance', 'blue', 'db'), reason: '/vault is full' }];
  const uids = { atBackup: new Map([['blue', 'first']]), current: new Map([['blue', currentUid]]) };
  return buildRestorePoints(schedule, label, groupItems({ items, missing }), uids);
}

describe('backup: restore points', () => {
  it('lists the instances and volumes of one namespace, without the reason why one is missing', () => {
    const items = [
      buildItem('StorageVolume', 'blue', 'data'),
      buildItem('Image', 'blue', 'own'),
      buildItem('Instance', 'red', 'web'),
    ];
    assert.deepEqual(
      build(items, 'first').map(({ spec }) => spec.items),
      [
        [
          { kind: 'Instance', name: 'db', missing: true },
          { kind: 'StorageVolume', name: 'data', sizeBytes: 7 },
        ],
      ],
    );
  });

  it("counts the items that exceed a restore point's list limit", () => {
    const items = Array.from({ length: 4_001 }, (_, index) => buildItem('Instance', 'blue', `web-${index}`));
    assert.deepEqual(
      build(items, 'first').map(({ spec }) => summarizeRestorePoint(spec)),
      ['3999 instances, 1 missing, 2 not listed'],
    );
  });

  it('gives a recreated namespace a restore point only while the schedule names its UID', () => {
    assert.deepEqual(build([], 'second'), []);
    assert.deepEqual(build([], 'third', buildSchedule('second')), []);
    const [point] = build([], 'second', buildSchedule('other, second'));
    assert.ok(point !== undefined);
    const schedules = [
      buildSchedule('second'),
      buildSchedule(),
      buildSchedule('second', 'recreated'),
      undefined,
    ];
    assert.deepEqual(
      schedules.map((one) => isRestorePointGranted(one, point)),
      [true, false, false, false],
    );
  });
});
