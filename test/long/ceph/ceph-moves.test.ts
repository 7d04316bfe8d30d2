import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { instances, storagePools } from '../../../src/api/generated/resources.ts';
import { useCephCluster } from '../../support/ceph/ceph-cluster.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { itUsesTheTrash } from '../../support/contracts/trash-on-pool.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { checkUndo, writeRandom } from '../../support/workloads/check-undo.ts';
import { applyImage } from '../../support/workloads/instances.ts';
import { findTraces } from '../../support/workloads/moves.ts';

describe('long: moves into Ceph and out of it', function () {
  this.timeout(300_000);
  const cluster = useCephCluster({ shared: 'ceph' }, { name: 'cephmv', members: 2, prepare: applyImage });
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

  it('swaps an RBD disk with its version in the trash, and purges only enough trash to free the needed space', async function () {
    this.timeout(900_000);
    const { spec } = await cluster().get(storagePools, 'shared');
    const ceph = (...words: string[]) =>
      runCommand('ceph', ['--conf', spec.ceph?.configFile ?? '', ...words]);
    const readUsage = async () =>
      (
        JSON.parse(await ceph('df', '--format=json')) as {
          stats: Record<'total_bytes' | 'total_used_raw_bytes', number>;
        }
      ).stats;
    let limitBytes = NaN;
    async function fill(name: string): Promise<void> {
      await inside(name, writeRandom(700));
      // Ceph reports its usage every few seconds.
      await elapse(15_000, 'expiry');
      // Lowers the capacity, instead of filling 64 GB.
      const stats = await readUsage();
      limitBytes = stats.total_used_raw_bytes + 35e6;
      await ceph('osd', 'set-full-ratio', `${limitBytes / stats.total_bytes}`);
    }
    try {
      await checkUndo((words) => runMuster(cluster(), words), 'shared', fill);
    } catch (error) {
      // These tell a needless drop from a pool that stayed short.
      console.log(`the capacity was lowered to ${limitBytes} bytes\n${await ceph('df')}`);
      console.log(await cluster().kubectl(['get', 'events', '--all-namespaces']));
      throw error;
    }
    await ceph('osd', 'set-full-ratio', '0.95');
  });

  it("moves the instance's snapshot too, and leaves nothing that blocks the pool's deletion", async () => {
    await muster('restore web early');
    assert.equal(await inside('web', 'cat /note'), 'early');
    await muster('storage delete shared');
    await eventually('end of the pool', 120_000, async () =>
      assert.equal((await cluster().list(storagePools)).length, 1),
    );
  });
});
