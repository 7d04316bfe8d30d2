import assert from 'node:assert/strict';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import {
  chooseTrashItemsToEvict,
  isTrashItemEvictable,
  listTrashItemsOverLimit,
} from '../../../src/api/storage/trash-drops.ts';
import { computeTrashBytesToFree } from '../../../src/hostagent/storage/shortage.ts';
import { buildTrashItem } from '../../support/build-objects.ts';

describe('trash: automatic purging in a pool', () => {
  const at = (hour: number, namespace: string, usedBytes: number, more = {}): TrashItem => ({
    ...buildTrashItem(`${namespace}${hour}`, {
      erasedAt: `2026-01-01T0${hour}:00:00Z`,
      of: { kind: 'Instance', namespace, name: 'web' },
      ...more,
    }),
    status: { usedBytes },
  });
  const names = (some: readonly TrashItem[]) => some.map(({ metadata }) => metadata.name).join();
  const items = [at(4, 'busy', 200), at(1, 'quiet', 50), at(2, 'busy', 2), at(3, 'busy', 200)];

  it('purges enough to keep a tenth of the space free, also of thin pool metadata', () => {
    const usages = [
      { usedBytes: 89 },
      { usedBytes: 95 },
      { usedBytes: 70, availableBytes: 0 },
      { usedBytes: 5, health: { metadataPercent: 95 } },
    ];
    assert.deepEqual(
      usages.map((usage) => computeTrashBytesToFree({ totalBytes: 100, ...usage })),
      [0, 5, 7, 1],
    );
  });

  it('purges the oldest items of the namespace with the most bytes, and no more than needed', () =>
    assert.deepEqual(
      [0, 1, 100, 300, 999].map((bytes) => names(chooseTrashItemsToEvict(items, bytes, []))),
      ['', 'busy2', 'busy3', 'busy3,busy4', 'busy2,busy3,busy4,quiet1'],
    ));

  it('purges first from a namespace whose disks and trash together exceed its quota', () => {
    const status = { hard: { 'requests.storage': '100' }, used: { 'requests.storage': '60' } };
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'disk', namespace: 'quiet' },
      status,
    };
    assert.equal(names(chooseTrashItemsToEvict(items, 10, [quota])), 'quiet1');
  });

  it('never purges a stray instance, or an item that a restore has reserved', () => {
    const kept = [
      at(1, 'a', 1, { reason: 'Stray' }),
      { ...at(2, 'a', 1), status: { reservedBy: 'restore' } },
    ];
    assert.deepEqual(kept.filter(isTrashItemEvictable), []);
  });

  it('purges the oldest items of a namespace that would fill the database', () => {
    const large = [1, 2, 3, 4, 5, 6].map((hour) => at(hour, 'flood', 1, { manifest: 'x'.repeat(1_000_000) }));
    assert.equal(names(listTrashItemsOverLimit([...items, ...large])), 'flood2,flood1');
  });
});
