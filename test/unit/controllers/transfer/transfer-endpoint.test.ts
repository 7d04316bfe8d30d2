import assert from 'node:assert/strict';
import { TransferEndpoint } from '../../../../src/controllers/transfer/transfer-endpoint.ts';
import type { InstanceOrVolume } from '../../../../src/reconcilers/transfer/evaluate-plan.ts';
import { buildInstance, buildVolume, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

describe('controllers/transfer/side: the instances that are read for one disk', () => {
  const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
  const web = buildInstance('web');
  const db = buildInstance('db', { spec: { devices } });
  const own = new MemoryClusterApi([web, db]);
  const side = new TransferEndpoint({ own, linked: () => own }, undefined, 'default', neverAborted);
  const cases: readonly (readonly [string, InstanceOrVolume | undefined, readonly string[]])[] = [
    ['are no others for one without volumes', web, ['web']],
    ['are all for one whose volume others may name', db, ['db', 'web']],
    ['are all for a volume', buildVolume('web'), ['db', 'web']],
    ['are none for what is not there', undefined, []],
  ];
  for (const [what, disk, want] of cases) {
    it(what, async () => {
      const { instances } = await side.readOriginOf(disk, { mode: 'Move' });
      assert.deepEqual(instances.map(({ metadata }) => metadata.name).toSorted(), want);
    });
  }

  it('are limited to the replicated instance itself, so that a replication run is not quadratic', async () => {
    assert.deepEqual((await side.readOriginOf(db, { mode: 'Replicate' })).instances, [db]);
  });
});
