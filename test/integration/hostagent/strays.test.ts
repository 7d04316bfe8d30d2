import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import {
  discardStraysAnnotation,
  forceRemovalAnnotation,
  instanceFinalizer,
} from '../../../src/api/names.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { InstanceDisks } from '../../../src/hostagent/instance/disk/instance-disks.ts';
import { HealthMonitor } from '../../../src/hostagent/instance/health/health-monitor.ts';
import { SecretAndConfigMapWatches } from '../../../src/hostagent/instance/inputs/input-sources.ts';
import { createInstanceAgent } from '../../../src/hostagent/agents/instance/instance-agent.ts';
import { createInstanceRecords } from '../../../src/hostagent/storage/instance-records.ts';
import { volumeName } from '../../../src/hostagent/shared/instance-names.ts';
import { createSimInstanceDriver } from '../../../src/hostagent/sim/sim-instance-driver.ts';
import { createBootOrder } from '../../../src/hostagent/instance/start/boot-order.ts';
import { createRestartPolicy } from '../../../src/hostagent/instance/start/restart-policy.ts';
import { InstanceStartLock } from '../../../src/hostagent/instance/start/instance-start-lock.ts';
import { OwnStatusWriteFilter } from '../../../src/hostagent/instance/status/own-status-write-filter.ts';
import { createStrayList } from '../../../src/hostagent/instance/strays/stray-list.ts';
import { IncomingMoveJobs } from '../../../src/hostagent/shared/arrivals.ts';
import { openSimStore } from '../../../src/hostagent/sim/sim-state.ts';
import type { Informer } from '../../../src/runtime/informer.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { ConnectionDrainer } from '../../../src/hostagent/instance/drain/drains.ts';
import { LivenessProbes } from '../../../src/hostagent/instance/liveness/liveness-probes.ts';
import { noTrash } from '../../support/no-trash.ts';

const nothing = { attach: () => Promise.reject(new Error('nothing is started here')) };
const signal = new AbortController().signal;
const hostName = 'default_web';
const id = volumeName(hostName, 'u1');

describe('hostagent/strays: orphaned instances on an intermittently available disk', () => {
  let directory = '';

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-strays-'));
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  /** A host that has the disk of one instance, which the API does not know. */
  const open = async () => {
    const pool = { isThere: true, volumes: new Set([id]) };
    const list = (): string[] => (pool.isThere ? [...pool.volumes] : []);
    const disks: InstanceDisks = {
      gate: new InstanceStartLock(),
      isPoolMade: () => Promise.resolve(true),
      find: (_pool, volume) => Promise.resolve(list().find((one) => one === volume)),
      readSpace: () => Promise.resolve(undefined),
      giveUp: () => Promise.resolve(),
      isAtWork: () => false,
      copyToPool: () => assert.fail('nothing moves here'),
      removeSpare: () => assert.fail('nothing moves here'),
      isRemovingSpare: () => false,
      findBytes: () => undefined,
      findReplacement: () => undefined,
      findImage: () => Promise.resolve(undefined),
      create: () => assert.fail('nothing is made here'),
      receive: () => assert.fail('nothing moves here'),
      isShared: () => Promise.resolve(false),
      isBusy: () => false,
      grow: () => Promise.resolve(),
      takeOver: () => Promise.resolve(),
      join: () => assert.fail(),
      detach: () => Promise.resolve(),
      ensureSpace: () => Promise.resolve(),
      limit: () => Promise.resolve(),
      hasSnapshot: () => Promise.resolve(false),
      packSnapshot: () => Promise.reject(new Error('no snapshots')),
      changeSnapshot: () => assert.fail('nothing is taken here'),
      takeSnapshots: () => assert.fail('nothing is taken here'),
      remove: (volume) => {
        if (pool.isThere) pool.volumes.delete(volume);
        return Promise.resolve(pool.isThere ? 'Done' : 'Unreachable');
      },
      listOf: () => Promise.resolve(list()),
      listOwners: () => Promise.resolve(list().map(() => hostName)),
    };
    const clock = new FakeClock();
    const records = createInstanceRecords(directory, silentLogger);
    const object = buildInstance('u1');
    await records.put({ uid: 'u1', object, disk: { pool: 'local', isMade: true } }, hostName);
    const strays = createStrayList([]);
    const cache: { instance?: Instance; member?: Member } = {};
    const clusterApi = new MemoryClusterApi();
    const driver = createSimInstanceDriver(openSimStore(join(directory, 'sim.json')), clock);
    const empty = cacheOf<never>(() => undefined);
    const events = { record: () => undefined };
    const reconcile = createInstanceAgent({
      templates: { find: () => Promise.resolve(undefined) },
      volumeCopies: { join: () => assert.fail(), receive: () => assert.fail('nothing moves here') },
      memberName: 'm1',
      clusterApi,
      clock,
      disks,
      records,
      strays,
      logger: silentLogger,
      random: () => 0,
      events,
      trash: noTrash,
      restarts: createRestartPolicy(),
      driver,
      drains: new ConnectionDrainer({ clock, events, driver, forwards: empty, networks: empty }),
      liveness: new LivenessProbes(clock, driver, () => undefined),
      health: new HealthMonitor({
        clock,
        driver,
        readSpace: () => Promise.resolve(new Map()),
        isLxcfsRunning: () => true,
        onChange: () => undefined,
      }),
      readHostBoot: () => Promise.resolve('first'),
      ownReports: new OwnStatusWriteFilter(),
      guard: { list: () => new Map(), nowMs: () => 0 },
      readyProbes: { read: () => 0, forget: () => undefined },
      bootOrder: createBootOrder(clock, []),
      devices: { disk: nothing, nic: nothing, node: nothing, proxy: nothing, tpm: nothing },
      findHeirObstacle: () => Promise.resolve(undefined),
      wake: () => undefined,
      inputSources: new SecretAndConfigMapWatches(() => assert.fail('nothing is referenced'), clock, signal),
      arrivals: new IncomingMoveJobs(clock, signal),
      openLinkedSource: () => assert.fail('nothing moves here'),
      openRemoteSource: () => assert.fail('nothing moves here'),
      informers: {
        arriving: cacheOf<never>(() => undefined),
        leaving: cacheOf<never>(() => undefined),
        instances: cacheOf(() => cache.instance),
        members: cacheOf(() => cache.member),
        images: cacheOf<never>(() => undefined),
        profiles: cacheOf<never>(() => undefined),
        pools: cacheOf<never>(() => undefined),
        snapshots: cacheOf<never>(() => undefined),
        volumes: cacheOf<never>(() => undefined),
        clusterVolumes: cacheOf<never>(() => undefined),
        networks: cacheOf<never>(() => undefined),
        ports: cacheOf<never>(() => undefined),
        namespaces: cacheOf<never>(() => undefined),
        restrictions: cacheOf<never>(() => undefined),
        clusters: cacheOf<never>(() => undefined),
      },
    });
    return {
      pool,
      records,
      cache,
      clusterApi,
      /** One pass; answers the ids of the strays that it knows then. */
      run: async () => {
        await reconcile('default/web', signal);
        return strays.list().map((stray) => stray.id);
      },
      /** Another instance of the name is placed here. */
      place: async () => {
        await clusterApi.create(instances, buildInstance('u2'));
        const created = await clusterApi.get(instances, { namespace: 'default', name: 'web' });
        cache.instance = { ...buildInstance('u2'), ...created };
      },
    };
  };

  it('removes a discarded stray when its disk is back, also if the request is gone by then', async () => {
    const { cache, pool, records, run } = await open();
    assert.deepEqual(await run(), [id]);
    pool.isThere = false;
    cache.member = buildMember({ [discardStraysAnnotation]: id });
    assert.deepEqual(await run(), []);
    cache.member = buildMember({});
    pool.isThere = true;
    assert.deepEqual(await run(), []);
    assert.deepEqual([[...pool.volumes], await records.listOf(hostName)], [[], []]);
  });

  it('removes the disk of a deleted instance although a new instance has the same name', async () => {
    const { pool, records, run, place } = await open();
    const record = await records.get(id);
    assert(record !== undefined && record !== 'unreadable');
    await records.put({ ...record, isDeleted: true }, hostName);
    await place();
    await run();
    assert.deepEqual([[...pool.volumes], await records.listOf(hostName)], [[], []]);
  });

  it('removes the partial disk of a live move when its instance is healed to this member', async () => {
    const { cache, clusterApi, pool, records, run } = await open();
    const status = { member: 'm1', epoch: 2, healed: { from: 'm2', epoch: 2, at: '2026-01-01T00:00:00Z' } };
    cache.instance = await clusterApi.create(instances, { ...buildInstance('u1'), status });
    const { uid = '' } = cache.instance.metadata;
    const object = { ...cache.instance, status: { member: 'm2', epoch: 1 } };
    pool.volumes = new Set([volumeName(hostName, uid)]);
    await records.put({ uid, object, disk: { pool: 'local', isMade: false }, move: 'arriving' }, hostName);
    await run();
    assert.deepEqual([...pool.volumes], []);
  });

  it('keeps the disk of an instance that is deleted because its member is removed by force', async () => {
    const deletionTimestamp = '2026-01-01T00:00:00Z';
    const { cache, pool, run } = await open();
    const instance = buildInstance('u1');
    cache.instance = {
      ...instance,
      metadata: { ...instance.metadata, deletionTimestamp, finalizers: [instanceFinalizer] },
    };
    const member = buildMember({ [forceRemovalAnnotation]: 'true' });
    cache.member = { ...member, metadata: { ...member.metadata, deletionTimestamp } };
    await run();
    assert.deepEqual([...pool.volumes], [id]);
  });
});

function cacheOf<T extends KubernetesObject>(get: () => T | undefined): Informer<T> {
  const nothing = { start: () => undefined, synced: Promise.resolve(), subscribe: () => () => undefined };
  return { ...nothing, get, list: () => [] };
}

function buildInstance(uid: string): Instance {
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Instance',
    metadata: { name: 'web', namespace: 'default', uid },
    spec: { image: 'busybox' },
    status: { member: 'm1' },
  };
}

function buildMember(annotations: Readonly<Record<string, string>>): Member {
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Member',
    metadata: { name: 'm1', annotations },
    spec: { address: '192.0.2.1:8443' },
  };
}
