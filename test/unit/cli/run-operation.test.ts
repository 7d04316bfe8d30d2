import assert from 'node:assert/strict';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { operations } from '../../../src/api/generated/resources.ts';
import { followOperation } from '../../../src/cli/shared/run-operation.ts';
import { buildCondition, neverAborted } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

describe('cli/shared/run-operation', () => {
  it('waits for the result of a cancellation that the controller has not seen yet', async () => {
    const copy = {
      apiVersion: operations.apiVersion,
      kind: operations.kind,
      metadata: { name: 'copy', namespace: 'default', resourceVersion: '1' },
      spec: { action: 'Copy', of: { kind: 'Instance', name: 'web' }, to: { name: 'twin' }, cancel: true },
    } as Operation;
    const statuses: Operation['status'][] = [
      { phase: 'Running', conditions: [buildCondition('Ready', { status: 'Unknown', reason: 'Changed' })] },
      {
        phase: 'Cancelled',
        outcome: { phase: 'Cancelled', reason: 'Cancelled', message: 'it was cancelled' },
      },
    ];
    const clusterApi = Object.assign(new MemoryClusterApi([]), {
      get: () => Promise.resolve({ ...copy, status: statuses.shift() }),
    });
    await assert.rejects(
      followOperation({ clusterApi, signal: neverAborted }, copy, {}),
      /web: it was cancelled/,
    );
  });
});
