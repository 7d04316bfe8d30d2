import assert from 'node:assert/strict';
import { trashItems } from '../../../../src/api/generated/resources.ts';
import { systemClock } from '../../../../src/base/clock.ts';
import { Trash, type TrashDeps } from '../../../../src/hostagent/trash/trash.ts';
import { buildInstance, neverAborted as signal } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const owner = { ...buildInstance('web'), metadata: { namespace: 'default', name: 'web', uid: 'uid-web' } };

describe('hostagent/trash/trash', () => {
  for (const reasons of [
    ['Swapped', 'Stray'],
    ['Stray', 'Swapped'],
  ] as const)
    it(`gives a disk one item, although it looks ${reasons.join(' and then ')}`, async () => {
      const clusterApi = new MemoryClusterApi();
      const place = { pool: 'local', volume: 'default_web_0123456789ab', sizeBytes: undefined };
      const strays = new Set<string>();
      const trash = new Trash({
        clusterApi,
        clock: systemClock,
        memberName: 'a',
        events: { record: () => undefined },
        clusters: { get: () => undefined },
        strayItems: { add: (item) => Promise.resolve(void strays.add(item.metadata.name)) },
        disks: {
          isBusy: () => false,
          has: (_pool, volume) => Promise.resolve(volume !== place.volume),
          isShared: () => Promise.resolve(false),
          detach: () => Promise.resolve(),
          listSnapshots: () => Promise.resolve([]),
          changeSnapshot: () => assert.fail('the disk is renamed already'),
        },
        trash: { list: () => [] },
      } satisfies TrashDeps);
      for (const reason of reasons)
        await trash.keepDisplaced(owner, place, { reason, renameBy: 'epoch 1' }, signal);
      const { items } = await clusterApi.list(trashItems, {});
      assert.deepEqual(
        [items.map(({ spec }) => spec.reason), strays.size],
        [[reasons[0]], reasons[0] === 'Stray' ? 1 : 0],
      );
    });
});
