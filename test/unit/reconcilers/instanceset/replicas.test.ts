import assert from 'node:assert/strict';
import { apiError } from '../../../../src/api/api-error.ts';
import type { InstanceSetSpec } from '../../../../src/api/generated/instance-set.ts';
import { hashTemplate } from '../../../../src/api/instance/instance-set.ts';
import { replicasStep, type ReplicasDeps } from '../../../../src/reconcilers/instanceset/replicas.ts';
import { recordRevisions } from '../../../../src/reconcilers/instanceset/plan-step.ts';
import { buildCondition, runStep } from '../../../support/build-objects.ts';
import { buildReplicas, buildSet } from '../../../support/controllers/instance-sets.ts';

const readyMs = Date.parse(buildCondition('Ready').lastTransitionTime);
const signs = { create: '+', delete: '-', update: '~' };

async function run(given: string, spec: Partial<InstanceSetSpec> = {}, deps: Partial<ReplicasDeps> = {}) {
  const writes: string[] = [];
  const set = buildSet(spec);
  const outcome = await runStep(replicasStep, set, {
    listOwned: () => buildReplicas(given),
    isStandby: () => false,
    listOrphans: () => [],
    isCurrent: () => Promise.resolve(true),
    hasInstance: () => false,
    hasVolume: () => false,
    listSnapshots: () => [],
    getOperation: () => undefined,
    nowMs: () => readyMs + 5_000,
    write: ({ verb, object }) =>
      Promise.resolve(writes.push(object.metadata.name.replace('web-', signs[verb]).replace(/-\w{8}$/, ''))),
    ...deps,
  });
  return { result: [writes.join(' '), outcome], status: set.status };
}

const two = { updateStrategy: { maxUnavailable: 2 } };
const surge = { updateStrategy: { maxUnavailable: 0, maxSurge: 1 } };
const restart = { restartedAt: 'now' };
const stopped =
  'blocked: ReplicaStopped: web-2 is stopped or frozen, and counts as unavailable; run "muster start web-2"';

describe('reconcilers/instanceset/replicas, with three replicas', () => {
  for (const [name, spec, given, ...want] of [
    ['is idle', {}, '0 1 2', '', 'settled'],
    ['fills gaps at once', {}, '1', '+0 +2', 'waiting: Scaling: has 1 of 3 desired instances'],
    ['deletes the highest, once', {}, '0 1 2 3 4x', '-3', 'waiting: Scaling: has 5 of 3 desired instances'],
    ['replaces the highest first', {}, '0o 1o 2o', '-2', 'waiting: Replacing: replacing web-2'],
    ['waits for the old one to go', {}, '0o 1o 2ox', '', 'waiting: Waiting: web-2 is being deleted'],
    [
      'replaces none while one is missing',
      {},
      '0o 1o',
      '+2',
      'waiting: Scaling: has 2 of 3 desired instances',
    ],
    ['waits for the new one', {}, '0o 1o 2!', '', 'waiting: Waiting: web-2 is not ready: why'],
    ['halts at a bad template', {}, '0o 1o 2!s', '', 'blocked: InstanceStalled: web-2 is not ready: why'],
    ['replaces a broken one before others', {}, '0o!s 1o 2o', '-0', 'waiting: Replacing: replacing web-0'],
    ['replaces a stopped one before others', {}, '0o 1oz 2o', '-1', 'waiting: Replacing: replacing web-1'],
    ['stalls at a stopped new one', {}, '0o 1o 2z', '', stopped],
    [
      'reports the deadline',
      { progressDeadlineSeconds: 3 },
      '0o 1o 2!',
      '',
      'blocked: ProgressDeadlineExceeded: web-2 is not ready: why',
    ],
    [
      'waits for minReadySeconds',
      { minReadySeconds: 9 },
      '0o 1o 2',
      '',
      'waiting: Waiting: web-2 has not been ready for minReadySeconds yet',
    ],
    ['replaces two', two, '0o 1o 2o', '-2 -1', 'waiting: Replacing: replacing web-2, web-1'],
    ['counts an unready one among the two', two, '0o 1o 2!', '-1', 'waiting: Replacing: replacing web-1'],
    ['surges first', surge, '0o 1o 2o', '+3', 'waiting: Scaling: has 3 of 4 desired instances'],
    ['waits for the surge', surge, '0o 1o 2o 3t!', '', 'waiting: Waiting: web-3 is not ready: why'],
    ['replaces once the surge is ready', surge, '0o 1o 2o 3t', '-2', 'waiting: Replacing: replacing web-2'],
    ['keeps the surge for the last one', surge, '0! 1 2 3t', '', 'waiting: Waiting: web-0 is not ready: why'],
    [
      'deletes the surge at the end',
      surge,
      '0 1 2 3t',
      '-3',
      'waiting: Scaling: has 4 of 3 desired instances',
    ],
    [
      'does not rely on a surge that it deletes',
      surge,
      '0o 1o 2o 3ot',
      '-3',
      'waiting: Scaling: has 4 of 4 desired instances',
    ],
    [
      'pauses',
      { paused: true },
      '0o 1o 2',
      '',
      'blocked: Paused: the rollout is paused; run "muster rollout resume web"',
    ],
    ['is ready if a pause holds nothing', { paused: true }, '0 1 2', '', 'settled'],
    ['restarts one', restart, '0 1 2r', '+1-restart', 'waiting: Restarting: restarting web-1'],
    ['waits for the restarted one', restart, '0 1 2r!', '', 'waiting: Waiting: web-2 is not ready: why'],
    ['does not start a stopped one', restart, '0r 1r 2z', '~2', stopped],
  ] as const) {
    it(name, async () => assert.deepEqual((await run(given, spec)).result, want));
  }

  it('does not count a stopped replica as ready', async () => {
    assert.partialDeepStrictEqual((await run('0 1! 2z')).status, { replicas: 3, readyReplicas: 1 });
  });

  it("leaves another user's instance alone", async () => {
    const [writes, outcome] = (await run('0', {}, { hasInstance: (name) => name === 'web-1' })).result;
    assert.equal(writes, '+2');
    assert.match(outcome ?? '', /^waiting: NameTaken: instance web-1 does not belong to this set/);
  });

  it('reports what a quota refuses', async () => {
    const write = () => Promise.reject(apiError('Forbidden', 'exceeded quota'));
    assert.deepEqual((await run('0', {}, { write })).result, ['', 'waiting: Refused: exceeded quota']);
  });

  it('hashes a template alike in any key order and any release', () => {
    for (const spec of [
      { image: 'a', running: true },
      { running: true, image: 'a' },
    ])
      assert.equal(hashTemplate(buildSet({ ...two, ...restart, template: { spec } })), '7709df7d07');
  });
});

describe('reconcilers/instanceset/plan-step: revisions', () => {
  function record(descriptions: readonly string[], revisionHistoryLimit: number): readonly number[] {
    let { revisions } = buildSet().status;
    for (const description of descriptions)
      revisions = recordRevisions(
        buildSet({ revisionHistoryLimit, template: { spec: { description } } }, { revisions }),
        [],
        0,
      );
    return (revisions ?? []).map(({ revision }) => revision);
  }

  it('renumbers a template that is used again', () =>
    assert.deepEqual(record(['a', 'b', 'b', 'a'], 10), [1, 3, 4]));
  it('keeps the stable revision beyond the history limit', () =>
    assert.deepEqual(record(['a', 'b', 'c', 'd'], 1), [1, 4, 5]));
  it('keeps fewer revisions if they are large', () => {
    const large = ['a', 'b', 'c', 'd', 'e'].map((letter) => letter.repeat(100_000));
    assert.deepEqual(record(large, 10), [1, 4, 5, 6]);
  });
});

describe('reconcilers/instanceset/replicas, interacting with other controllers', () => {
  const moving = { move: { to: 'b', reason: 'Evacuation', phase: 'Copying' }, member: 'a' } as const;
  const withLast = (given: string, status: object) => () =>
    buildReplicas(given).map((one, index) =>
      index === 2 ? { ...one, status: { ...one.status, ...status } } : one,
    );

  it('does not replace a replica that is being moved, and counts it towards maxUnavailable', async () => {
    const { result } = await run('', {}, { listOwned: withLast('0o 1o 2o', moving) });
    assert.deepEqual(result, ['', 'waiting: Waiting: web-2: waiting for the evacuation of member a']);
  });

  it('continues past a replica that serves although its move is refused', async () => {
    const conditions = [
      buildCondition('Ready', { status: 'False', reason: 'CannotMove' }),
      buildCondition('Serving'),
    ];
    const { result } = await run(
      '',
      {},
      { listOwned: withLast('0o 1o 2', { state: 'Running', conditions }) },
    );
    assert.deepEqual(result, ['-1', 'waiting: Replacing: replacing web-1']);
  });

  it('deletes nothing for a version of the set that is no longer current', async () => {
    const { result } = await run('0o 1o 2o 3o', {}, { isCurrent: () => Promise.resolve(false) });
    assert.equal(result[0], '');
  });

  it('adopts only orphaned replicas whose ordinals are within the replica count', async () => {
    const orphans = buildReplicas('1 3').map((one) => ({
      ...one,
      metadata: { ...one.metadata, ownerReferences: [] },
    }));
    const { result } = await run('0 2', {}, { listOrphans: () => orphans });
    assert.equal(result[0], '~1');
  });

  it('adopts an orphan of another template only if it would not erase it', async () => {
    const orphans = buildReplicas('1').map((one) => {
      const labels = { ...one.metadata.labels, 'muster.dev/template-hash': 'other' };
      return { ...one, metadata: { ...one.metadata, labels, ownerReferences: [] } };
    });
    const deps = { listOrphans: () => orphans, hasInstance: () => true };
    const refused = (await run('0 2', {}, deps)).result;
    assert.equal(refused[0], '');
    assert.match(refused.join(), /kubectl label -n default --overwrite instance web-1 /);
    assert.equal((await run('0 2', { updateStrategy: { type: 'InPlace' } }, deps)).result[0], '~1');
  });

  it('neither creates nor deletes an instance in a standby namespace', async () => {
    const [writes, outcome] = (await run('0 7', {}, { isStandby: () => true })).result;
    assert.equal(writes, '');
    assert.match(outcome ?? '', /^settled.*its namespace is a standby/);
  });

  it('creates the missing volume of a replica', async () => {
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { pool: 'local' } }];
    const { result } = await run(
      '0 1 2',
      { volumeClaimTemplates },
      { hasVolume: (name) => name !== 'data-web-1' },
    );
    assert.equal(result[0], 'data-+1');
  });
});
