import assert from 'node:assert/strict';
import { planDatasetCleanup } from '../../../../../src/hostagent/storage/zfs/plan-dataset-cleanup.ts';

const nowMs = 2 * 24 * 3_600_000;

describe('hostagent/storage/zfs/plan-dataset-cleanup', () => {
  // Path, disk and origin.
  const cases = [
    {
      name: 'leaves what others have made',
      has: ['p/x', 'p/x@muster-for-b', 'p/a web', 'p/a@daily web'],
      want: [],
    },
    {
      name: 'first destroys the snapshots of a disk that was removed',
      has: ['p/a .old', 'p/a@muster-for-b .old'],
      want: ['destroy p/a@%'],
    },
    { name: 'then destroys the disk', has: ['p/a .old'], want: ['destroy p/a'] },
    { name: 'keeps one in which somebody has made a dataset', has: ['p/a .old', 'p/a/x'], want: [] },
    { name: 'keeps one that somebody has cloned', has: ['p/a .old', 'p/a@1 .old', 'p/x  p/a@1'], want: [] },
    {
      name: 'promotes the youngest clone',
      has: ['p/a .old', 'p/a@1 .old', 'p/b web p/a@1', 'p/a@2 .old', 'p/c db p/a@2'],
      want: ['promote p/c'],
    },
    {
      name: 'promotes none that was removed',
      has: ['p/a .old', 'p/a@1 .old', 'p/b .old p/a@1'],
      want: ['destroy p/b'],
    },
    {
      name: 'destroys an origin without a clone',
      has: ['p/a web', 'p/a@muster-for-b web', 'p/b db p/a@muster-for-b', 'p/a@muster-for-c web'],
      want: ['destroy p/a@muster-for-c'],
    },
    {
      name: 'keeps what arrived last, but not under a volume',
      has: [
        'p/a@muster-in-1 .in-web',
        'p/a@muster-in-2 .in-web',
        'p/b@muster-in-3 web@s',
        'p/c@muster-in-4 web',
      ],
      want: ['destroy p/a@muster-in-1', 'destroy p/c@muster-in-4'],
    },
    {
      name: 'keeps what was sent for a day',
      has: ['p/a .out-web@t-1', `p/b .out-web@t-${nowMs}`],
      want: ['set muster:name=.old p/a'],
    },
  ];
  for (const { name, has, want } of cases) {
    it(name, () => {
      const datasets = has
        .map((line) => line.split(' '))
        .map(([path = '', disk, origin]) => ({
          path,
          disk: disk === '' ? undefined : disk,
          origin,
          guid: path,
        }));
      assert.deepEqual(
        planDatasetCleanup(datasets, nowMs).map((args) => args.join(' ')),
        want,
      );
    });
  }
});
