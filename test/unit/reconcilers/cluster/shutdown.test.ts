import assert from 'node:assert/strict';
import { bootSettings } from '../../../../src/api/defaults.ts';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import type { Cluster, ClusterStatusShutdown } from '../../../../src/api/generated/cluster.ts';
import type { InstanceStatus } from '../../../../src/api/generated/instance.ts';
import type { MemberStatus } from '../../../../src/api/generated/member.ts';
import { musterApiVersion as apiVersion } from '../../../../src/api/meta.ts';
import { planShutdown, type ShutdownFacts } from '../../../../src/reconcilers/cluster/shutdown.ts';
import { expectedAbsenceStep } from '../../../../src/reconcilers/member/awaited.ts';
import { buildCondition, buildInstance, buildMember, neverAborted } from '../../../support/build-objects.ts';

const offline = { conditions: [buildCondition('Online', { status: 'False' })] };
const member = (name: string, status: MemberStatus = {}) =>
  buildMember(name, { status: { id: name, conditions: [buildCondition('Online')], ...status } });

describe('a shutdown of the cluster', () => {
  const instance = (name: string, priority: number, status: InstanceStatus = {}, namespace = 'default') => {
    const built = buildInstance(name, {
      spec: { boot: { priority } },
      status: { member: 'a', pid: 7, ...status },
    });
    return { ...built, metadata: { ...built.metadata, namespace } };
  };
  function plan(
    state: ClusterStatusShutdown['state'],
    facts: Partial<ShutdownFacts>,
    spec: Cluster['spec'] = { shutdown: { request: 'r' } },
  ) {
    const shutdown = { request: 'r', state, since: formatTimestamp(0), message: '', members: ['a'] };
    const cluster = {
      apiVersion,
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec,
      status: { shutdown },
    } as const;
    const { status, hold, release } = planShutdown(cluster, {
      members: [member('a')],
      instances: [],
      bootOf: ({ spec }) => bootSettings(spec.boot ?? {}),
      outdatedRequest: undefined,
      findCopyProblem: () => undefined,
      nowMs: 0,
      ...facts,
    });
    const names = (some: typeof hold) => some.map(({ metadata }) => metadata.name).join();
    return {
      members: status?.members,
      state: status?.state,
      problems: status?.problems,
      hold: names(hold),
      release: names(release),
    };
  }
  const instances = [instance('db', 2), instance('app', 1), instance('theirs', 5, {}, 'other')];

  it("stops each namespace's lowest-priority instances first, and blocks pending starts", () => {
    const waiting = instance('waiting', 9, { pid: undefined });
    assert.equal(
      plan('StoppingInstances', { instances: [...instances, waiting] }).hold,
      'app,theirs,waiting',
    );
  });

  it('waits for the last standby copy, and reports one that cannot be made', () => {
    const withCopy = (shutdown?: string) => {
      const standby = { member: 'b', pool: 'local', copy: { serial: 1, at: formatTimestamp(0), shutdown } };
      const db = instance('db', 0, { pid: undefined, heldForShutdown: true, standby });
      return [{ ...db, spec: { ...db.spec, standby: { everySeconds: 60 } } }];
    };
    assert.equal(plan('StoppingInstances', { instances: withCopy() }).state, 'StoppingInstances');
    assert.equal(plan('StoppingInstances', { instances: withCopy('r') }).state, 'ClosingPools');
    assert.deepEqual(
      plan('StoppingInstances', { instances: withCopy(), findCopyProblem: () => 'b is offline' }).problems,
      ['the standby copy of default/db lacks its last writes: b is offline'],
    );
  });

  it('does not wait for the instances of an offline member, and reports that member', () => {
    const members = [member('a', { shutdown: { request: 'r', state: 'PoolsClosed' } }), member('b', offline)];
    const lost = [instance('db', 2), instance('app', 1, { member: 'b' })];
    assert.equal(plan('StoppingInstances', { members, instances: lost }).hold, 'db,app');
    const { state, problems } = plan('ClosingPools', { members });
    assert.deepEqual(
      [state, problems],
      ['StoppingCeph', ['member b is offline, so its instances may still run']],
    );
  });

  it('is not ended by the return of a member that has failed during it', () => {
    assert.deepEqual(plan('ClosingPools', { members: [member('a', offline)] }).members, []);
  });

  it('abandons the stop order after half of the timeout, and stops waiting for instances at the timeout', () => {
    assert.equal(plan('StoppingInstances', { instances, nowMs: 300_000 }).hold, 'db,app,theirs');
    const stuck = [instance('db', 2, { heldForShutdown: true })];
    assert.equal(plan('StoppingInstances', { instances: stuck, nowMs: 599_000 }).state, 'StoppingInstances');
    const { state, problems } = plan('StoppingInstances', { instances: stuck, nowMs: 600_000 });
    assert.deepEqual([state, problems], ['ClosingPools', ['default/db did not stop in time, and is killed']]);
  });

  it('is not delayed beyond its limit by instances that keep being created', () => {
    const created = [instance('new', 0, { pid: undefined })];
    assert.equal(plan('StoppingInstances', { instances: created, nowMs: 600_000 }).state, 'ClosingPools');
  });

  it('stops Ceph only when every member has closed its pools for this request', () => {
    const members = ['r', 'earlier'].map((request) =>
      member(request, { shutdown: { request, state: 'PoolsClosed' } }),
    );
    assert.equal(plan('ClosingPools', { members }).state, 'ClosingPools');
    assert.equal(plan('ClosingPools', { members, nowMs: 900_000 }).state, 'StoppingCeph');
  });

  it('ends when it is cancelled, a member is back, or the power failed in the middle of it', () => {
    const members = [member('a', { restartedDuring: 'r' })];
    const ends = [
      plan('Down', {}, {}),
      plan('Down', { members }),
      plan('StoppingInstances', { outdatedRequest: 'r' }),
    ];
    assert.deepEqual(new Set(ends.map(({ state }) => state)), new Set(['Ended']));
    assert.equal(plan('Down', { members: [member('evacuated', { restartedDuring: 'r' })] }).state, 'Down');
  });

  it('releases the instances in boot order, and does not repeat a request that stays in the spec', () => {
    const held = [
      instance('app', 1, { heldForShutdown: true }),
      instance('db', 2, { heldForShutdown: true }),
    ];
    const { state, release } = plan('Ended', { instances: held });
    assert.deepEqual([state, release], ['Ended', 'db,app']);
  });
});

describe('a member that is missing', () => {
  async function isAwaited(
    status: MemberStatus,
    { ms = 30_000, isHeard = false, isColdStart = true, isShuttingDown = false },
  ) {
    const draft = member('a', status);
    const times = { nowMs: () => 0, offlineThresholdMs: () => 20_000, coldStartMs: () => 600_000 };
    const deps = {
      ...times,
      silenceOf: () => ({ ms, isHeard }),
      isColdStart,
      isShuttingDown: () => isShuttingDown,
    };
    await expectedAbsenceStep.run(draft, deps, neverAborted);
    return draft.status.awaitedSince !== undefined;
  }
  const marked = { ...offline, awaitedSince: formatTimestamp(0) };

  it('is awaited after a cold start, also by the next leader, and during a shutdown', async () => {
    assert(await isAwaited({}, {}));
    assert(await isAwaited(marked, { isColdStart: false }));
    assert(await isAwaited({}, { isHeard: true, isColdStart: false, isShuttingDown: true, ms: 900_000 }));
  });

  it('is not awaited after an election, if it failed before or after the power cut, or for longer than the limit', async () => {
    assert(!(await isAwaited({}, { isColdStart: false })));
    assert(!(await isAwaited(offline, {})));
    assert(!(await isAwaited({}, { isHeard: true })));
    assert(!(await isAwaited(marked, { ms: 600_000 })));
  });
});
