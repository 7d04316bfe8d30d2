import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { createInstanceDisks } from '../../../src/hostagent/agents/instance/create-instance-disks.ts';
import type { InstanceReconcileState } from '../../../src/hostagent/instance/reconcile-state.ts';
import { applyPlan, type ApplyPlanDeps } from '../../../src/hostagent/instance/apply-plan.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import { locateSnapshot } from '../../../src/hostagent/storage/locate-snapshot.ts';
import {
  createSnapshotAgent,
  type SnapshotAgentDeps,
} from '../../../src/hostagent/snapshot/snapshot-agent.ts';
import { SnapshotGroups } from '../../../src/hostagent/snapshot/snapshot-groups.ts';
import type { StorageDriver, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import type { PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import {
  restoreVolume,
  type RestoreVolumeDeps,
} from '../../../src/hostagent/agents/volume/restore-volume.ts';
import { volumeIdOf } from '../../../src/hostagent/shared/volume-id.ts';
import {
  buildCondition,
  buildInstance,
  buildVolume,
  neverAborted as signal,
} from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { elapse } from '../../support/elapse.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { noTrash } from '../../support/no-trash.ts';

const ignore = () => undefined;
const name = 'default_web';
const path = '/pool/data';
const volume = buildVolume('data', { conditions: [buildCondition('Ready', { status: 'False' })] });
const web = { ...buildInstance('web', { uid: 'uid-web' }), status: { member: 'a', epoch: 1 } };
const device = { type: 'directory', id: 'd', base: path };
const sources = [
  { kind: 'Instance', name: 'web' },
  { kind: 'StorageVolume', name: 'data' },
] as const;

function buildSnapshot(of: Snapshot['spec']['of'], status: Snapshot['status']): Snapshot {
  const ownerReferences = [{ apiVersion, ...of, uid: `uid-${of.name}` }];
  const metadata = {
    namespace: 'default',
    name: 'one',
    uid: 's1',
    ownerReferences,
    creationTimestamp: '1970-01-01T00:00:00Z',
  };
  return { apiVersion, kind: 'Snapshot', metadata, spec: { of }, status: { member: 'a', ...status } };
}

/** Work that the test lets end. */
function createHold() {
  const begun = Promise.withResolvers<undefined>();
  const ended = Promise.withResolvers<undefined>();
  return {
    begun: begun.promise,
    end: () => ended.resolve(undefined),
    run() {
      begun.resolve(undefined);
      return ended.promise;
    },
  };
}

describe('hostagent: an instance start during operations that need an idle disk', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-starts-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  /** It has the container `web`, which is stopped and mounts the volume `data`. */
  async function openMember(snapshot: Snapshot) {
    const work = createHold();
    const starting = createHold();
    const clock = new FakeClock(0);
    const told: string[] = [];
    const storage = {
      observe: () => ({ exists: true, volumes: [{ name: volumeIdOf(volume), rootfs: path }], snapshots: [] }),
      apply(_pool: unknown, step: StorageStep) {
        const copy = () => work.run().then(() => void told.push(step.action));
        return step.action === 'createSnapshot' ? step.writers?.pause(copy, { isAtomic: false }) : copy();
      },
    } as unknown as StorageDriver; // all that is asked of it
    const pools = createRecordStore<PoolRecord>(directory);
    await pools.put('local', { uid: 'p1', source: directory, driver: 'dir' });
    const jobs = createJobs({ maxAtOnce: 1, signal });
    const store = { find: () => Promise.resolve(undefined) };
    const record = { pool: 'local', isMade: true };
    const driver = {
      list: () => [name],
      observe: () => ({
        name,
        state: told.includes('start') ? 'Running' : 'Stopped',
        runsWith: { devices: [device] },
      }),
      supply: () => Promise.resolve(),
      apply: () => starting.run().then(() => told.push('start')),
      async whileQuiesced(_name: string, _ms: number, copy: () => Promise<void>) {
        if (told.includes('start')) told.push('freeze');
        return copy().then(() => true);
      },
    };
    const deps = {
      trash: noTrash,
      clock,
      driver,
      instances: driver,
      memberName: 'a',
      wake: ignore,
      findHeirObstacle: ignore,
      disks: createInstanceDisks({ drivers: { dir: storage, btrfs: storage }, records: pools, store, jobs }),
      clusterApi: new MemoryClusterApi([volume, snapshot, web]),
      events: {
        record: (_about: unknown, type: string, why: string) => type === 'Warning' && told.push(why),
      },
      snapshots: { get: () => snapshot },
      volumes: { get: () => volume },
      profiles: { get: ignore },
      placed: { get: () => web },
      informers: { images: { get: ignore } },
      templates: { find: ignore },
      records: { get: () => ({ disk: record }), put: () => Promise.resolve() },
      guard: { list: () => new Map(), nowMs: () => 0 },
      volumeRecords: { get: () => record },
      bootOrder: { waitMs: () => 0, note: ignore },
      devices: { disk: { attach: () => [] } },
    } as unknown as ApplyPlanDeps & RestoreVolumeDeps & SnapshotAgentDeps; // likewise
    const groups = new SnapshotGroups(deps as never);
    const id = locateSnapshot(snapshot)?.volume ?? '';
    return {
      clock,
      jobs,
      starting,
      told,
      work,
      readStatus: async () => (await deps.clusterApi.get(snapshots, snapshot.metadata, signal))?.status,
      snapshot: () => createSnapshotAgent({ ...deps, groups })('default/one', signal),
      restore: () =>
        restoreVolume(
          deps,
          { stored: volume, id, path, record, restore: { snapshot: 'one' }, wake: ignore },
          signal,
        ),
      /** Answers why it has not started. */
      async start(): Promise<string | undefined> {
        const resolution = { kind: 'resolved', parts: { devices: [{ type: 'disk', spec: device }] } };
        const plan = { steps: [{ action: 'start', name }] };
        const world = { getProfile: ignore };
        const pass = {
          stored: web,
          hostName: name,
          resolution,
          plan,
          world,
        } as unknown as InstanceReconcileState; // likewise
        await applyPlan(deps, pass, signal);
        return pass.resolution.kind === 'blocked' ? pass.resolution.message : undefined;
      },
    };
  }

  for (const of of sources) {
    it(`lets a container start after a snapshot of its ${of.kind}`, async () => {
      const member = await openMember(buildSnapshot(of, {}));
      member.starting.end();
      await member.snapshot();
      await member.work.begun;
      assert.equal(await member.start(), 'waiting for this to finish: taking snapshot one');
      member.work.end();
      await member.jobs.ended();
      await member.start();
      assert.deepEqual(member.told, ['createSnapshot', 'start']);
    });

    it(`freezes a container that was just starting, for a snapshot of its ${of.kind}`, async () => {
      const member = await openMember(buildSnapshot(of, {}));
      member.work.end();
      const started = member.start();
      await member.starting.begun;
      await member.snapshot();
      await elapse(20, 'absence');
      member.starting.end();
      await Promise.all([started, member.jobs.ended()]);
      assert.deepEqual(member.told, ['start', 'freeze', 'createSnapshot']);
    });

    it(`delays a start no longer than the freeze timeout, and warns of the snapshot of its ${of.kind}`, async () => {
      const member = await openMember(buildSnapshot(of, {}));
      member.starting.end();
      await member.snapshot();
      await member.work.begun;
      await member.clock.advance(30_000);
      await member.start();
      member.work.end();
      await member.jobs.ended();
      assert.deepEqual(member.told, ['start', 'createSnapshot', 'NotOneMoment', 'NotOneMoment']); // also on the source
    });
  }

  it('reports a snapshot as in progress only after a delay, however often it is reconciled', async () => {
    const member = await openMember(buildSnapshot(sources[0], {}));
    await member.snapshot();
    await member.work.begun;
    await member.snapshot();
    assert.equal((await member.readStatus())?.conditions, undefined);
    await member.clock.advance(1_500);
    await member.snapshot();
    assert.equal((await member.readStatus())?.conditions?.[0]?.reason, 'Taking');
    member.work.end();
    await member.jobs.ended();
  });

  const taken = buildSnapshot(sources[1], { takenAt: '2026-01-01T00:00:00Z' });

  it('restores no volume under a container that was just starting', async () => {
    const member = await openMember(taken);
    member.work.end();
    const started = member.start();
    await member.starting.begun;
    await member.restore();
    await elapse(20, 'absence');
    member.starting.end();
    await Promise.all([started, member.jobs.ended()]);
    assert.deepEqual([member.told, (await member.restore()).reason], [['start'], 'InUse']);
  });

  it('starts no container on a stale Ready of a volume that is being restored', async () => {
    const member = await openMember(taken);
    member.starting.end();
    await member.restore();
    await member.work.begun;
    assert.equal(await member.start(), 'waiting for this to finish: restoring snapshot one');
    member.work.end();
    await member.jobs.ended();
    assert.deepEqual(member.told, ['restoreSnapshot']);
  });
});
