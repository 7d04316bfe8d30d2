import assert from 'node:assert/strict';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { swapGroupPrefix } from '../../../src/api/storage/trash.ts';
import { finishSwaps } from '../../../src/restore/apply/swap-disks.ts';
import { buildInstance, neverAborted } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

describe('restore/apply/swap-disks', () => {
  for (const [title, rootPhase, volumePhase, running] of [
    ['lets an instance start when all its disks are swapped', 'Done', 'Done', undefined],
    ['lets it start when none is', 'Failed', 'Failed', undefined],
    ['keeps it stopped when only its root disk is', 'Done', 'Failed', false],
    ['keeps it stopped when only its volume is', 'Failed', 'Done', false],
  ])
    it(title, async () => {
      const id = `${swapGroupPrefix}r`;
      const claim = { action: 'Overwrite', holder: 'BackupRestore r', uid: 'r', keepsStopped: true };
      const instance = buildInstance('db', {
        uid: 'db',
        resourceVersion: '1',
        status: { claim, swap: { id, phase: rootPhase } },
      });
      const volume = {
        apiVersion: storageVolumes.apiVersion,
        kind: storageVolumes.kind,
        metadata: { namespace: 'default', name: 'data', uid: 'data', resourceVersion: '1' },
        spec: { pool: 'local' },
        status: { swap: { id, phase: volumePhase } },
      };
      const clusterApi = new MemoryClusterApi([instance, volume]);
      const own = { clusterApi, namespace: 'default', signal: neverAborted, lasting: neverAborted };
      const job = {
        restore: { metadata: { name: 'r', uid: 'r' }, spec: {} },
        own,
        whileIdle: (wait: () => Promise<unknown>) => wait(),
      };
      const entries = [instance, volume].map(({ kind, metadata: { name, uid } }) => ({
        kind,
        name,
        swap: { item: `of-${name}`, uid },
      }));
      const problems = await finishSwaps(job, entries);
      assert.equal((await clusterApi.get(instances, instance.metadata)).spec.running, running);
      assert.equal(
        problems.some((one) => one.startsWith('db stays stopped')),
        running === false,
      );
    });
});
