import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { declaredElsewhereCause } from '../../../src/api/declared/refusals.ts';
import type { Instance, InstanceStatus } from '../../../src/api/generated/instance.ts';
import type { Operation, OperationStatus } from '../../../src/api/generated/operation.ts';
import { isOperationUnavailable } from '../../../src/api/operation.ts';
import { planOperation } from '../../../src/operations/plan-operation.ts';
import { createdByAnnotation, type Step } from '../../../src/operations/step.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';

const createdAt = '2030-01-01T00:00:00Z';
const ended = (reason: string): OperationStatus => ({
  outcome: { phase: 'Failed', reason, message: '' },
  finishedAt: createdAt,
});

interface Case {
  readonly spec?: Partial<Operation['spec']>;
  readonly status?: OperationStatus;
  readonly target?: Instance;
  readonly result?: Instance;
  readonly afterSeconds?: number;
}

function plan(base: Omit<Operation['spec'], 'of'>, given: Case): string {
  const { spec, status, target, result, afterSeconds = 5 } = given;
  const operation: Operation = {
    apiVersion: '',
    kind: 'Operation',
    metadata: { name: 'op', uid: 'own', creationTimestamp: createdAt },
    spec: { ...base, of: { kind: 'Instance', name: 'web' }, ...spec },
    status: { applied: true, ...status },
  };
  const nowMs = Date.parse(createdAt) + afterSeconds * 1_000;
  return describeStep(planOperation({ operation, target, result, snapshot: undefined, nowMs }));
}

function describeStep(step: Step | undefined): string {
  if (step?.kind === 'patch') return JSON.stringify(step.patch);
  return step?.kind === 'end' ? step.reason : (step?.kind ?? 'nothing');
}

describe('operations/plan-rename', () => {
  const target = buildInstance('web', { uid: 'old' });
  const promised = buildInstance('web', { uid: 'old', status: { renamedTo: { name: 'shop', uid: 'new' } } });
  function buildSuccessor(status: InstanceStatus = {}, creator = 'own'): Instance {
    const spec = { renamedFrom: 'web', security: { protectedFromDeletion: false } };
    const built = buildInstance('shop', { uid: 'new', spec, status });
    return { ...built, metadata: { ...built.metadata, annotations: { [createdByAnnotation]: creator } } };
  }
  const result = buildSuccessor();
  const withDisk = buildSuccessor({ member: 'n1', renamedFrom: 'web', imageDigest: 'd' });
  const cancel = { cancel: true };
  const stalled = ended('Stalled');
  const cases: readonly (readonly [string, Case, string])[] = [
    ['gives up if it cannot begin', { target, result, afterSeconds: 115 }, 'NotStarted'],
    ['is cancelled before the handover', { target, result, spec: cancel }, 'Cancelled'],
    ['runs to its end once the disk is promised', { target: promised, result, spec: cancel }, 'wait'],
    ['clears the field at the end', { result: withDisk, spec: cancel }, '{"spec":{"renamedFrom":null}}'],
    ['rolls back after a long election', { target, result, status: stalled, afterSeconds: 600 }, 'withdraw'],
    [
      'resumes if the handover overtook the rollback',
      { target: promised, result, status: stalled },
      'resume',
    ],
    [
      'never deletes an instance that has the disk',
      { result: withDisk, status: ended('TimedOut') },
      'nothing',
    ],
    [
      "never deletes another's instance",
      { target, result: buildSuccessor({}, 'x'), status: stalled },
      'nothing',
    ],
    [
      'deletes nothing in a restored cluster',
      { target, result, status: ended('ClusterRestored') },
      'nothing',
    ],
  ];
  for (const [name, given, want] of cases)
    it(name, () => assert.equal(plan({ action: 'Rename', to: { name: 'shop' } }, given), want));
});

describe('operations/plan-pool-move', () => {
  function build(pool: string, status: InstanceStatus = {}): Instance {
    const devices = { root: { type: 'disk', disk: { path: '/', pool } } } as const;
    const built = buildInstance('web', { spec: { devices, moveToPool: 'fast' }, status });
    return { ...built, metadata: { ...built.metadata, generation: 1 } };
  }
  const report = (type: string, status: 'False' | 'True', reason: string) => ({
    ...buildCondition(type),
    status,
    reason,
    observedGeneration: 1,
  });
  const seen = (...conditions: ReturnType<typeof report>[]) =>
    build('fast', { observedGeneration: 1, conditions });
  const ready = report('Ready', 'True', 'Ready');
  const failed = { ...ended('Failed'), formerRoot: { device: 'root', pool: 'local' } };
  const cases: readonly (readonly [string, Case, string])[] = [
    ['records the former pool first', { target: build('local'), status: { applied: false } }, 'remember'],
    ['fails if the copy fails', { target: seen(report('Ready', 'False', 'Failed')) }, 'Failed'],
    [
      'fails if the disk has stayed',
      { target: seen(ready, report('Prepared', 'True', 'MoveNeeded')) },
      'NotMoved',
    ],
    ['is not cancelled during the copy', { target: build('fast'), spec: { cancel: true } }, 'wait'],
    [
      'names the former pool again',
      { target: build('fast'), status: failed },
      '{"spec":{"devices":{"root":{"disk":{"pool":"local"}}},"moveToPool":null}}',
    ],
    [
      'keeps a pool that was named since',
      { target: build('third'), status: failed },
      '{"spec":{"moveToPool":null}}',
    ],
  ];
  for (const [name, given, want] of cases)
    it(name, () => assert.equal(plan({ action: 'Move', pool: 'fast' }, given), want));
});

describe('api/operation: the fallback', () => {
  const invalid = (field: string) =>
    apiError('Invalid', '', { causes: [{ reason: '', message: '', field }] });
  const declared = apiError('Forbidden', '', { causes: [{ reason: declaredElsewhereCause, message: '' }] });

  it('is taken for a role or a release without the action, and not for a refusal of the request', () => {
    const errors = [apiError('Forbidden', ''), invalid('spec.action'), invalid('spec.pool'), declared];
    assert.deepEqual(
      errors.map((error) => isOperationUnavailable(error, { action: 'Move' })),
      [true, true, false, false],
    );
  });
});
