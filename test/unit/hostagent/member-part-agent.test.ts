import assert from 'node:assert/strict';
import type { StoragePool, StoragePoolStatusMember } from '../../../src/api/generated/storage-pool.ts';
import { apiError } from '../../../src/api/api-error.ts';
import { storagePools } from '../../../src/api/generated/resources.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { AgentTools } from '../../../src/hostagent/shared/agent-tools.ts';
import {
  changeAffectsInstancesOn,
  changeAffectsMember,
  createMemberPartAgent,
} from '../../../src/hostagent/shared/member-part-agent.ts';
import type { RecordStore } from '../../../src/hostagent/shared/record-store.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

interface Rec {
  readonly uid: string;
}

const neverAborted = new AbortController().signal;
const name = { name: 'default' };
const unused = {
  type: 'InUse',
  status: 'False',
  reason: 'Unused',
  message: '',
  lastTransitionTime: '',
} as const;

function buildPool(more: Partial<StoragePool> = {}): StoragePool {
  const metadata = { name: 'default', uid: 'p1', finalizers: ['muster.dev/in-use'] };
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'StoragePool',
    metadata,
    spec: { driver: 'dir' },
    ...more,
  };
}

/** The world of one pool: the API, what the cache shows of it, and what the host holds. */
function build(
  stored: StoragePool | undefined,
  options: {
    readonly held?: Rec;
    readonly failure?: Error;
    readonly isHolding?: boolean;
    readonly isCarrying?: boolean;
  } = {},
) {
  const clusterApi = new MemoryClusterApi();
  const held = new Map<string, Rec>(options.held === undefined ? [] : [['default', options.held]]);
  const tornDown: string[] = [];
  const records: RecordStore<Rec> = {
    get: (key) => Promise.resolve(held.get(key)),
    list: () => Promise.resolve([...held.keys()]),
    put: (key, record) => Promise.resolve(void held.set(key, record)),
    remove: (key) => Promise.resolve(void held.delete(key)),
  };
  const cache: { pool: StoragePool | undefined } = { pool: undefined };
  const tools: AgentTools = {
    memberName: 'm2',
    clusterApi,
    events: { record: () => undefined },
    clock: new FakeClock(),
    random: () => 0,
    logger: silentLogger,
  };
  const reconcile = createMemberPartAgent<StoragePool, StoragePoolStatusMember, Rec>(tools, {
    resource: storagePools,
    informer: {
      start: () => undefined,
      synced: Promise.resolve(),
      get: () => cache.pool,
      list: () => [],
      subscribe: () => () => undefined,
    },
    records,
    isUsedHere: () => false,
    isCarrying: () => Promise.resolve(options.isCarrying === true),
    async create(pool) {
      if (options.failure !== undefined) throw options.failure;
      await records.put('default', { uid: pool.metadata.uid ?? '' });
      return { name: 'm2', state: 'Created' };
    },
    tearDown: (key, record) =>
      options.isHolding === true
        ? Promise.reject(new Error('it holds default_web_1'))
        : Promise.resolve(void tornDown.push(`${key} ${record.uid}`)),
  });
  return {
    held,
    tornDown,
    async run() {
      if (stored !== undefined) await clusterApi.create(storagePools, stored);
      cache.pool = await clusterApi.get(storagePools, name);
      await reconcile('default', neverAborted);
      return (await clusterApi.get(storagePools, name))?.status?.members;
    },
    clusterApi,
    reconcile: () => reconcile('default', neverAborted),
  };
}

describe('hostagent/shared/member-part-agent', () => {
  it("adds this member's status entry, and does not change the entries of other members", async () => {
    const others = { status: { members: [{ name: 'm1', state: 'Errored' as const, message: 'x' }] } };
    const world = build(buildPool(others));
    assert.deepEqual(await world.run(), [
      ...others.status.members,
      { name: 'm2', state: 'Created', observedGeneration: 1 },
    ]);
  });

  it('reports a failure, and rethrows it for a retry', async () => {
    const world = build(buildPool(), { failure: new Error('disk is read-only') });
    await assert.rejects(world.run(), /read-only/);
    const pool = await world.clusterApi.get(storagePools, name);
    assert.deepEqual(pool?.status?.members, [
      { name: 'm2', state: 'Errored', message: 'disk is read-only', observedGeneration: 1 },
    ]);
  });

  it('does not report a write conflict', async () => {
    const world = build(buildPool(), { failure: apiError('Conflict', 'the object has been modified') });
    await world.run();
    const pool = await world.clusterApi.get(storagePools, name);
    assert.equal(pool?.status?.members, undefined);
  });

  it("does not mark this member's status entry as failed for an API error", async () => {
    const world = build(buildPool(), { failure: apiError('ServiceUnavailable', 'no quorum') });
    await assert.rejects(world.run(), /no quorum/);
    const pool = await world.clusterApi.get(storagePools, name);
    assert.equal(pool?.status?.members, undefined);
  });

  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const metadata = { ...buildPool().metadata, deletionTimestamp };
  const members = [{ name: 'm2', state: 'Created' as const }];

  it("keeps the local resource while the object's deletion is blocked, and recreates it if it is missing", async () => {
    const used = { ...unused, status: 'True' as const, reason: 'DeletionBlocked' };
    const world = build(buildPool({ metadata, status: { conditions: [used] } }));
    const [part] = (await world.run()) ?? [];
    assert.deepEqual([part?.state, world.tornDown, world.held.size], ['Created', [], 1]);
  });

  it("removes the local resource once it is unused, and then removes this member's status entry", async () => {
    const world = build(buildPool({ metadata, status: { members, conditions: [unused] } }), {
      held: { uid: 'p1' },
    });
    assert.deepEqual([await world.run(), world.tornDown, world.held.size], [[], ['default p1'], 0]);
  });

  it('keeps the local resource while an instance runs on it, regardless of current references', async () => {
    const world = build(buildPool({ metadata, status: { members, conditions: [unused] } }), {
      held: { uid: 'p1' },
      isCarrying: true,
    });
    await assert.rejects(world.run(), /running instances are using it/);
    const [part] = (await world.clusterApi.get(storagePools, name))?.status?.members ?? [];
    assert.deepEqual([part?.state, world.tornDown], ['Deleting', []]);
  });

  it('removes the leftovers of a deleted object', async () => {
    const world = build(undefined, { held: { uid: 'p1' } });
    await world.run();
    assert.deepEqual([world.tornDown, world.held.size], [['default p1'], 0]);
  });

  it('removes what an earlier object of the same name left', async () => {
    const world = build(buildPool(), { held: { uid: 'p0' } });
    await world.run();
    assert.deepEqual(world.tornDown, ['default p0']);
  });

  it('reports why it cannot take the place of an earlier object of the same name', async () => {
    const world = build(buildPool(), { held: { uid: 'p0' }, isHolding: true });
    await assert.rejects(world.run(), /an earlier one/);
    const [part] = (await world.clusterApi.get(storagePools, name))?.status?.members ?? [];
    assert.equal(part?.state, 'Errored');
    assert.match(
      part.message ?? '',
      /an earlier one with the uid p0, .* is still on this host: it holds default_web_1/,
    );
    assert.deepEqual([...world.held], [['default', { uid: 'p0' }]]);
  });

  it('lets an object be deleted that was blocked by an earlier one of its name', async () => {
    const world = build(buildPool({ metadata, status: { members, conditions: [unused] } }), {
      held: { uid: 'p0' },
      isHolding: true,
    });
    assert.deepEqual([await world.run(), [...world.held]], [[], [['default', { uid: 'p0' }]]]);
  });

  it('touches nothing when only its cache lacks the object', async () => {
    const world = build(undefined, { held: { uid: 'p1' } });
    await world.clusterApi.create(storagePools, buildPool());
    await world.reconcile();
    assert.deepEqual([world.tornDown, world.held.size], [[], 1]);
  });

  it('touches nothing while the API does not answer', async () => {
    const world = build(undefined, { held: { uid: 'p1' } });
    world.clusterApi.isOffline = true;
    await assert.rejects(world.reconcile(), /no quorum/);
    assert.deepEqual([world.tornDown, world.held.size], [[], 1]);
  });
});

describe('hostagent/shared/member-part-agent: which changes trigger a reconcile on a member', () => {
  const before = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Network',
    metadata: { name: 'br', uid: 'u', generation: 1, resourceVersion: '5' },
    status: { members: [{ name: 'n1' }], ipv4Address: '10.1.0.1/24' },
  };
  const condition = (type: string) => ({ type, status: 'True', reason: 'R', message: 'm' }) as const;
  interface Case {
    readonly name: string;
    readonly status?: object;
    readonly metadata?: object;
    readonly want: boolean;
    /** Where its instances see it differently. */
    readonly wantInstances?: boolean;
  }
  const cases: readonly Case[] = [
    { name: 'another part', status: { members: [{ name: 'n1' }, { name: 'n2' }] }, want: false },
    { name: 'the own part', status: { members: [{ name: 'n1', message: 'oh' }] }, want: true },
    { name: 'the own part is gone', status: { members: [] }, want: true },
    { name: 'a count of parts', status: { conditions: [condition('Ready')] }, want: false },
    { name: 'who uses it', status: { conditions: [condition('InUse')] }, want: true, wantInstances: false },
    { name: 'what a controller chose', status: { ipv4Address: '10.2.0.1/24' }, want: true },
    { name: 'a wish', metadata: { generation: 2 }, want: true },
    {
      name: 'the deletion',
      metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' },
      want: true,
      wantInstances: false,
    },
    { name: 'nothing but a revision', metadata: { resourceVersion: '6' }, want: false },
  ];
  for (const { name, status = {}, metadata = {}, want, wantInstances = want } of cases) {
    it(`${want ? 'reconciles' : 'skips'} ${name}, and ${wantInstances ? 'also' : 'not'} its instances`, () => {
      const after = {
        ...before,
        metadata: { ...before.metadata, ...metadata },
        status: { ...before.status, ...status },
      };
      assert.equal(changeAffectsMember('n1')({ key: 'br', before, after }), want);
      assert.equal(changeAffectsInstancesOn('n1')({ key: 'br', before, after }), wantInstances);
    });
  }
});
