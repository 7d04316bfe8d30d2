import assert from 'node:assert/strict';
import * as resources from '../../../src/api/generated/resources.ts';
import { forecastTrashEvictions } from '../../../src/plan/effects/trash.ts';
import { OverlayStore } from '../../../src/plan/overlay-store.ts';
import { Scenario } from '../../../src/plan/scenario.ts';
import { buildImage, buildPool, buildTrashItem, buildVolume } from '../../support/build-objects.ts';

const gib = 1024 ** 3;
const empty = { get: () => undefined, range: () => ({ entries: [] }), revision: 1 };

/** Plans a new volume in a pool of 100 GiB that is 80 % full, with two items of 15 GiB in its trash. */
function plan(poolSpec: object, spec: object) {
  const before = new Scenario(new OverlayStore(empty), 0);
  const members = [{ name: 'n1', totalBytes: 100 * gib, usedBytes: 80 * gib }];
  before.put(resources.storagePools, buildPool('local', { spec: poolSpec, status: { members } }));
  before.put(resources.images, buildImage('large', { status: { sizeBytes: 12 * gib } }));
  before.put(resources.storageVolumes, buildVolume('data', { member: 'n1' }));
  before.put(resources.snapshots, {
    metadata: { namespace: 'default', name: 'monday' },
    spec: { of: { kind: 'StorageVolume', name: 'data' } },
  });
  const items = ['01', '02'].map((day) => ({
    ...buildTrashItem(`of-${day}`, { erasedAt: `2026-01-${day}T00:00:00Z` }),
    status: { usedBytes: 15 * gib },
  }));
  for (const item of items) before.put(resources.trashItems, item);
  const scenario = new Scenario(new OverlayStore(before.store), 0);
  scenario.put(resources.storageVolumes, {
    ...buildVolume('new'),
    spec: { pool: 'local', member: 'n1', ...spec },
  });
  forecastTrashEvictions(scenario);
  return items
    .map(({ metadata }) => scenario.effectsOf(resources.trashItems, metadata)[0]?.type ?? 'kept')
    .join();
}

describe('plan: the trash items that are purged to free space for a new disk', () => {
  const thick = { driver: 'lvm', lvm: { provisioning: 'Thick' } };
  const from = { kind: 'Snapshot', name: 'monday' };
  for (const [what, pool, spec, expected] of [
    ['an empty volume', { driver: 'dir' }, {}, 'kept,kept'],
    ['a thick volume', thick, { size: '20GiB' }, 'Erase,kept'],
    ['a thick volume that can never fit', thick, { size: '60GiB' }, 'kept,kept'],
    ['an image', { driver: 'dir' }, { from: { kind: 'Image', name: 'large' } }, 'Erase,AtRisk'],
    ['a copy', { driver: 'dir' }, { from }, 'AtRisk,AtRisk'],
    ['a copy with a size limit', { driver: 'dir' }, { from, size: '20GiB' }, 'AtRisk,kept'],
    ['a clone', { driver: 'btrfs' }, { from }, 'kept,kept'],
  ] as const)
    it(`are ${expected} for ${what}`, () => assert.equal(plan(pool, spec), expected));
});
