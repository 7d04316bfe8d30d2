import assert from 'node:assert/strict';
import { restoredByAnnotation } from '../../../src/api/cluster/backup.ts';
import type { RestoreJob } from '../../../src/restore/restore-job.ts';
import { undoRestore } from '../../../src/restore/undo-restore.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

describe('backup: undoing an overwrite', () => {
  it('fails, and keeps the snapshot of the previous disk, while that snapshot is not ready', async () => {
    const snapshot = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Snapshot',
      metadata: { name: 'web.before', namespace: 'default', annotations: { [restoredByAnnotation]: 'uid' } },
      status: {
        takenAt: '2026-01-01T00:00:00Z',
        conditions: [{ ...buildCondition('Ready'), status: 'False', reason: 'Gone' }],
      },
    };
    const deleted: string[] = [];
    const clusterApi = {
      ...answerWith([buildInstance('web'), snapshot]),
      delete: (_resource: object, { name }: { name: string }) => Promise.resolve(void deleted.push(name)),
    };
    const signal = AbortSignal.timeout(500);
    const own = { clusterApi, namespace: 'default', signal, lasting: signal };
    const job = { restore: { metadata: { uid: 'uid' } }, own, user: own } as unknown as RestoreJob; // all that an undo reads
    await assert.rejects(
      undoRestore(job, [
        { kind: 'Instance', name: 'web', former: { snapshot: 'web.before', diskID: 'former' } },
      ]),
    );
    assert.deepEqual(deleted, []);
  });
});
