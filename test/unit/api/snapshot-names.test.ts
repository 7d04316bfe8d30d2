import assert from 'node:assert/strict';

import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { selectSnapshots, shortNameOf } from '../../../src/api/storage/snapshot-names.ts';

const snapshot = (name: string, creationTimestamp: string, resourceVersion: string): Snapshot => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Snapshot',
  metadata: { name: `db.${name}`, creationTimestamp, resourceVersion },
  spec: { of: { kind: 'Instance', name: 'db' } },
});

describe('api/storage/snapshot-names', () => {
  it('lists snapshots oldest first, also those of one second', () => {
    const listed = [
      snapshot('a', '2026-01-01T00:00:01Z', '100'),
      snapshot('b', '2026-01-01T00:00:01Z', '99'),
      snapshot('c', '2026-01-01T00:00:00Z', '200'),
      { ...snapshot('renamed', '2026-01-02T00:00:00Z', '300'), status: { takenAt: '2025-01-01T00:00:00Z' } },
    ];
    assert.deepEqual(selectSnapshots(listed, 'Instance').map(shortNameOf), ['renamed', 'c', 'b', 'a']);
  });

  it('keeps the order within a second when an earlier snapshot is updated or renamed', () => {
    const takenAt = '2026-01-01T00:00:00Z';
    const listed = [
      { ...snapshot('late', takenAt, '100'), status: { takenAt, sequence: 2 } },
      { ...snapshot('early', takenAt, '200'), status: { takenAt, sequence: 1 } },
    ];
    assert.deepEqual(selectSnapshots(listed, 'Instance').map(shortNameOf), ['early', 'late']);
  });
});
