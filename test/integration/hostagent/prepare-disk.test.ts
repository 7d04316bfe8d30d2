import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { createInstanceDisks } from '../../../src/hostagent/agents/instance/create-instance-disks.ts';
import { prepareDisk, type PrepareDiskDeps } from '../../../src/hostagent/agents/instance/prepare-disk.ts';
import { createInstanceRecords } from '../../../src/hostagent/storage/instance-records.ts';
import { volumeName } from '../../../src/hostagent/shared/instance-names.ts';
import type { InstanceParts } from '../../../src/hostagent/instance/spec/resolve-instance.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import type { PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import { createSimStorageDriver } from '../../../src/hostagent/storage/sim/sim-storage-driver.ts';
import { buildInstance, neverAborted as signal } from '../../support/build-objects.ts';
import { noTrash } from '../../support/no-trash.ts';

const ignore = () => undefined;
const volume = volumeName('default_web', 'u1');
const of = { kind: 'Instance', name: 'web' };
const snapshot = {
  metadata: { name: 'web.transfer-a', uid: 's1', ownerReferences: [{ ...of, uid: 'u1' }] },
  spec: { of },
  status: { takenAt: '2026-01-01T00:00:00Z' },
};

describe('hostagent/agents/instance/prepare-disk: a spec that changes while its disk job is running', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-prepare-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function openMember() {
    const driver = createSimStorageDriver('dir', systemClock);
    const pools = createRecordStore<PoolRecord>(join(directory, 'pools'));
    for (const name of ['one', 'two']) {
      const pool = { name, uid: name, source: join(directory, name) };
      await pools.put(name, { ...pool, driver: 'dir' });
      await driver.apply(pool, { action: 'createPool' }, signal);
    }
    const jobs = createJobs({ maxAtOnce: 1, signal });
    const image = { digest: 'sha256:1', architecture: '', sizeBytes: 1, properties: {} };
    const store = {
      find: () =>
        Promise.resolve({ ...image, file: { path: import.meta.filename, compression: 'none' as const } }),
    };
    const disks = createInstanceDisks({
      drivers: { dir: driver, btrfs: driver },
      records: pools,
      store,
      jobs,
    });
    const deps = {
      trash: noTrash,
      isDraining: () => Promise.resolve(false),
      disks,
      wake: ignore,
      events: { record: ignore },
      driver: { observe: ignore },
      records: createInstanceRecords(directory, { warn: ignore }),
      informers: { images: { get: ignore }, snapshots: { get: () => snapshot } },
    } as unknown as PrepareDiskDeps; // all that these passes use
    return {
      disks,
      driver,
      jobs,
      pass: async (
        { operation, ...spec }: Partial<InstanceSpec> & { operation?: object },
        name = 'one',
        rootBytes?: number,
      ): Promise<string> => {
        const built = buildInstance('web', { uid: 'u1' });
        const parts = {
          pool: { metadata: { name } },
          imageDigest: image.digest,
          rootBytes,
          limits: {},
        } as InstanceParts; // likewise
        const stored = { ...built, spec: { ...built.spec, ...spec }, status: { operation } } as typeof built;
        return (await prepareDisk(deps, stored, 'default_web', parts, signal)).kind;
      },
      /** No job gets its turn until the answer is called. */
      holdJobs(): () => Promise<void> {
        const { promise, resolve } = Promise.withResolvers<undefined>();
        jobs.ensure({ on: 'other', doing: 'waiting', wake: ignore }, () => promise);
        return () => {
          resolve(undefined);
          return jobs.ended();
        };
      },
    };
  }

  for (const desired of [
    { restore: { snapshot: 'web.transfer-a' } },
    { operation: { action: 'Rebuild', diskID: 'u1-0', phase: 'Started' } },
  ]) {
    it(`lets nothing start on a disk that is about to be replaced: ${JSON.stringify(desired)}`, async () => {
      const member = await openMember();
      await member.pass({});
      await member.jobs.ended();
      assert.equal(await member.pass({}), 'ready');
      const letGo = member.holdJobs();
      assert.equal(await member.pass(desired), 'preparing');
      assert.equal(await member.pass({}), 'preparing');
      await letGo();
      assert.equal(await member.pass({}), 'ready');
    });

    it(`reapplies a disk's size limit after its replacement failed and was withdrawn: ${JSON.stringify(desired)}`, async () => {
      const { driver, jobs, pass } = await openMember();
      const disk: { limit?: number | undefined } = {};
      const apply = driver.apply.bind(driver);
      driver.apply = (pool, step, until) => {
        if (step.action === 'limitVolume') disk.limit = step.sizeBytes;
        if (step.action !== 'restoreSnapshot' && step.action !== 'rebuildVolume')
          return apply(pool, step, until);
        disk.limit = undefined;
        return Promise.reject(new Error('the former disk cannot be removed'));
      };
      for (const spec of [{}, {}, desired, {}]) {
        await pass(spec, 'one', 4096);
        await jobs.ended();
      }
      assert.equal(disk.limit, 4096);
    });
  }

  it('leaves no orphaned disk in the pool that the spec named first', async () => {
    const member = await openMember();
    const letGo = member.holdJobs();
    await member.pass({}, 'one');
    await member.pass({}, 'two');
    await letGo();
    while ((await member.pass({}, 'two')) !== 'ready') await member.jobs.ended();
    assert.deepEqual(await member.disks.listOf('default_web', signal), [volume]);
  });
});
