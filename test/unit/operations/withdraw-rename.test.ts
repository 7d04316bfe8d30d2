import assert from 'node:assert/strict';

import { instances } from '../../../src/api/generated/resources.ts';
import { rollBackFailedRename } from '../../../src/operations/roll-back-failed-rename.ts';
import { buildInstance } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

describe('operations/roll-back-failed-rename', () => {
  const buildHeir = (status = {}) =>
    buildInstance('shop', { uid: 'new', spec: { renamedFrom: 'web' }, status });
  const buildFormer = (uid: string) => buildInstance('web', { status: { renamedTo: { name: 'shop', uid } } });
  for (const [name, heir, others, want] of [
    ['deletes one whose former instance another rename has taken', buildHeir(), [], true],
    ['deletes one that waits for another rename', buildHeir(), [buildFormer('other')], true],
    ['keeps one to which the disk is promised', buildHeir(), [buildFormer('new')], false],
    ['keeps one that has the disk', buildHeir({ renamedFrom: 'web' }), [], false],
  ] as const)
    it(name, async () => {
      const clusterApi = new MemoryClusterApi([heir, ...others]);
      const isWithdrawn = await rollBackFailedRename(
        { clusterApi, signal: new AbortController().signal },
        heir,
      );
      assert.deepEqual(
        [isWithdrawn, (await clusterApi.get(instances, heir.metadata)) === undefined],
        [want, want],
      );
    });
});
