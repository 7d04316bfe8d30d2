import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import type { Instance, InstanceStatusOperation } from '../../../src/api/generated/instance.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { advanceOperation } from '../../../src/operations/advance-operation.ts';
import { findExpiryMs } from '../../../src/api/find-expiry.ts';
import { planOperation } from '../../../src/operations/plan-operation.ts';
import { buildCondition, buildImage, buildInstance, neverAborted } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

const createdAt = '2030-01-01T00:00:00Z';
const nowMs = Date.parse(createdAt) + 5_000;
const rebuild = { action: 'Rebuild', diskID: 'd-0' } as const;
const cancelled = { phase: 'Cancelled', reason: 'Cancelled', message: '' } as const;

function buildOperation(spec: Partial<Operation['spec']>, status: Operation['status'] = {}): Operation {
  const metadata = { name: 'op', uid: 'own', creationTimestamp: createdAt };
  return {
    apiVersion: '',
    kind: 'Operation',
    metadata,
    spec: { action: 'Restart', of: { kind: 'Instance', name: 'web' }, ...spec },
    status,
  };
}

function build(
  request?: Partial<InstanceStatusOperation>,
  { spec, status }: Partial<Instance> = {},
): Instance {
  const operation = request && { name: 'op', uid: 'own', action: 'Restart' as const, ...request };
  return buildInstance('web', {
    spec: { image: 'a', ...spec },
    status: {
      member: 'n1',
      pid: 7,
      startedAt: createdAt,
      imageDigest: 'sha256:1',
      diskID: 'd-0',
      operation,
      ...status,
    },
  });
}

describe('operations/plan-operation', () => {
  for (const [outlook, message] of [
    ['Reconciling', ''],
    ['Stalled', 'not ready'],
  ] as const)
    it(`ends a restart with the message "${message}" while the instance is ${outlook}`, () => {
      const { metadata, ...rest } = build();
      const conditions = [
        buildCondition('Running', { reason: 'Running', observedGeneration: 1 }),
        buildCondition(outlook, { message: 'not ready', observedGeneration: 1 }),
      ];
      const status = { ...rest.status, observedGeneration: 1, conditions };
      const target = { ...rest, metadata: { ...metadata, generation: 1 }, status };
      const operation = buildOperation({}, { applied: true });
      assert.deepEqual(planOperation({ operation, target, snapshot: undefined, result: undefined, nowMs }), {
        kind: 'end',
        phase: 'Succeeded',
        reason: 'Succeeded',
        message,
      });
    });

  const run = `7@${createdAt}`;
  const stopping = { status: { conditions: [buildCondition('Running', { reason: 'Stopping' })] } };
  const failing = {
    status: { conditions: [buildCondition('Ready', { status: 'False', reason: 'Failed' })] },
  };
  const ending = { outcome: cancelled, finishedAt: createdAt };
  const cases = [
    ['hands a restart to the member', buildOperation({}), build(), 'handOver Restart'],
    ['waits for another operation', buildOperation({}), build({ uid: 'other' }), 'wait'],
    [
      'does not take a live move for the restart',
      buildOperation({}),
      build(undefined, { status: { move: { to: 'n2', reason: 'Requested' } } }),
      'wait',
    ],
    ['waits while the run lasts', buildOperation({}), build({ run }), 'wait'],
    ['records that the run has ended', buildOperation({}), build({ run: '6@' }), 'applied'],
    [
      'frees the instance before it is ready',
      buildOperation({}, { applied: true }),
      build({ run: '6@' }),
      'handOver',
    ],
    ['does not restart twice', buildOperation({}, { applied: true }), build(), 'wait'],
    [
      'does not override a stop',
      buildOperation({}),
      build({ run }, { spec: { running: false } }),
      'end NotRunning',
    ],
    ['thaws before a restart', buildOperation({}), build(undefined, { spec: { frozen: true } }), 'patch'],
    ['does not cancel a shutdown', buildOperation({ cancel: true }), build({ run }, stopping), 'wait'],
    ['times out', buildOperation({ timeoutSeconds: 1 }), build({ run }), 'end TimedOut'],
    ['fails without its instance', buildOperation({}), undefined, 'end Deleted'],
    [
      'has stopped an ephemeral instance that is gone',
      buildOperation({ action: 'ForceStop' }, { applied: true }),
      undefined,
      'end Succeeded',
    ],
    [
      'does not stop what was started again',
      buildOperation({ action: 'ForceStop' }, { applied: true }),
      build(),
      'end Started',
    ],
    [
      'erases no other disk',
      buildOperation(rebuild),
      build(undefined, { status: { diskID: 'd-1' } }),
      'end DiskChanged',
    ],
    [
      'gives way to a Transfer',
      buildOperation(rebuild),
      build(undefined, { spec: { restore: { snapshot: 'web.transfer-a' } } }),
      'end RequestPending',
    ],
    [
      'cancels an erasure that waits',
      buildOperation({ ...rebuild, cancel: true }),
      build({ ...rebuild, phase: 'Waiting' }),
      'end Cancelled',
    ],
    [
      'finishes an erasure that has begun',
      buildOperation({ ...rebuild, cancel: true }),
      build({ ...rebuild, phase: 'Started' }),
      'wait',
    ],
    [
      'cancels an erasure that keeps failing',
      buildOperation({ ...rebuild, cancel: true }),
      build({ ...rebuild, phase: 'Started' }, failing),
      'end Cancelled',
    ],
    [
      'resumes if the member was quicker than the cancellation',
      buildOperation(rebuild, ending),
      build({ ...rebuild, phase: 'Started' }),
      'resume',
    ],
    [
      'gives back the image before it withdraws',
      buildOperation(rebuild, ending),
      build({ ...rebuild, image: 'a', formerImage: 'b' }),
      'patch',
    ],
    [
      'keeps an image that somebody else has set',
      buildOperation(rebuild, ending),
      build({ ...rebuild, image: 'b', formerImage: 'b' }),
      'handOver',
    ],
    [
      'does not time out while the disk is being replaced',
      buildOperation({ ...rebuild, timeoutSeconds: 1 }),
      build({ ...rebuild, phase: 'Started' }),
      'wait',
    ],
    [
      'does not call a finished erasure cancelled',
      buildOperation({ ...rebuild, cancel: true }, { applied: true }),
      build(),
      'end Succeeded',
    ],
    [
      'has rebuilt an instance that is renamed since',
      buildOperation(rebuild, { applied: true }),
      undefined,
      'end Succeeded',
    ],
    [
      'fails if an earlier release has created it for a spec field',
      buildOperation({ ...rebuild, request: 'x' }),
      build(),
      'end Removed',
    ],
    [
      'does not create a copy twice',
      buildOperation({ action: 'Copy', to: { name: 'b' } }, { applied: true }),
      build(),
      'end Deleted',
    ],
  ] as const;
  for (const [title, operation, target, want] of cases) {
    it(title, () => {
      const step = planOperation({ operation, target, snapshot: undefined, result: undefined, nowMs });
      const detail =
        step?.kind === 'end' ? step.reason : step?.kind === 'handOver' ? step.request?.action : '';
      assert.equal(`${step?.kind ?? ''} ${detail ?? ''}`.trim(), want);
    });
  }

  describe('a Copy operation that has created its target', () => {
    const copying = { action: 'Copy', to: { name: 'b' } } as const;
    const buildCopy = (generation: number, condition: string): Instance => {
      const { metadata, ...rest } = buildInstance('b', {
        spec: { security: { protectedFromDeletion: false } },
        status: { imageDigest: 'sha256:1', observedGeneration: 9, conditions: [buildCondition(condition)] },
      });
      const annotations = { 'muster.dev/created-by-operation': 'own' };
      return { ...rest, metadata: { ...metadata, generation, annotations } };
    };
    const end = (target: Instance | undefined, result: Instance) => {
      const operation = buildOperation(copying, { applied: true });
      const step = planOperation({ operation, target, snapshot: undefined, result, nowMs });
      return step?.kind === 'end' && step.phase;
    };

    it('keeps the copy when the original is deleted', () => {
      assert.equal(end(undefined, buildCopy(1, 'Ready')), 'Succeeded');
    });

    it('keeps the copy once a user has changed it, even if it does not start', () => {
      assert.equal(end(build(), buildCopy(1, 'Stalled')), 'Failed');
      assert.equal(end(build(), buildCopy(2, 'Stalled')), 'Succeeded');
    });

    it("deletes the copy with the requester's permissions, because its annotation can be forged", async () => {
      const own = new MemoryClusterApi([buildCopy(1, 'Stalled')]);
      const requester = new MemoryClusterApi([]);
      requester.delete = () => Promise.reject(apiError('Forbidden', 'may not delete'));
      const { metadata, ...rest } = buildOperation(copying, ending);
      const operation = { ...rest, metadata: { ...metadata, namespace: 'default' } };
      await assert.rejects(advanceOperation({ own, requester }, operation, nowMs, neverAborted), /may not/);
    });
  });

  it('withdraws the request of an operation that is gone', () => {
    const target = build({ uid: 'other' });
    const step = planOperation({
      operation: buildOperation({}),
      target,
      snapshot: undefined,
      result: undefined,
      nowMs,
      isOrphaned: true,
    });
    assert.deepEqual(step, { kind: 'handOver', object: target, request: undefined });
  });

  it('does not cancel the replacement of an Image that has begun', () => {
    const operation = buildOperation(
      { action: 'Publish', to: { name: 'i', replace: true }, cancel: true },
      { applied: true },
    );
    const result = buildImage('i', { spec: { refresh: 'own' } });
    assert.equal(
      planOperation({ operation, target: build(), snapshot: undefined, result, nowMs })?.kind,
      'wait',
    );
  });

  it('deletes no object that it did not create', () => {
    const operation = buildOperation({ action: 'Copy', to: { name: 'b' } }, ending);
    assert.equal(
      planOperation({ operation, target: build(), snapshot: undefined, result: buildInstance('b'), nowMs }),
      undefined,
    );
  });

  it('expires after an hour, unless it was applied', () => {
    const created = buildOperation({}, ending);
    const applied = {
      ...created,
      metadata: { ...created.metadata, managedFields: [{ operation: 'Apply' }] },
    };
    const limited = { ...applied, spec: { ...applied.spec, ttlSecondsAfterFinished: 1 } };
    assert.deepEqual(
      [created, applied, limited].map((one) => findExpiryMs(one, createdAt) - Date.parse(createdAt)),
      [3_600_000, Infinity, 1_000],
    );
  });
});
