import assert from 'node:assert/strict';
import { instances, storagePools } from '../../src/api/generated/resources.ts';
import { useCephCluster } from '../support/ceph/ceph-cluster.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { itUsesTheTrash } from '../support/contracts/trash-on-pool.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { findTraces } from '../support/workloads/moves.ts';

describe('long: moves into Ceph and out of it', function () {
  this.timeout(300_000);
  const cluster = useCephCluster(
    { shared: 'ceph' },
    { name: 'cephmv', subnet: 214, members: 2, prepare: applyImage },
  );
  const { muster, inside } = usePrompt(cluster);

  before(async () => {
    await muster('launch busybox web --target n1');
    await inside('web', 'echo early >/note');
    await muster('snapshot web early');
  });

  for (const [member, pool, sharedPool] of [
    ['n2', 'shared', 'shared'],
    ['n1', 'local', undefined],
  ] as const) {
    it(`brings a running instance into pool ${pool} with its last write`, async () => {
      await inside('web', `echo ${pool} >/note`);
      await muster(`move web --target ${member} --storage ${pool}`);
      await eventually('end of the former disk', 120_000, async () =>
        assert((await findTraces(cluster(), 'web')).every((trace) => trace.startsWith(`${member}/`))),
      );
      const { status } = await cluster().get(instances, 'web');
      assert.deepEqual([status?.sharedPool, await inside('web', 'cat /note')], [sharedPool, pool]);
    });
  }

  itUsesTheTrash(cluster, { root: 'shared', volume: 'shared' });

  it('has taken its snapshot along, and left nothing that keeps the pool from going', async () => {
    await muster('restore web early');
    assert.equal(await inside('web', 'cat /note'), 'early');
    await muster('storage delete shared');
    await eventually('end of the pool', 120_000, async () =>
      assert.equal((await cluster().list(storagePools)).length, 1),
    );
  });
});
