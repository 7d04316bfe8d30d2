import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { idCountProperty } from '../../../src/api/storage/snapshot-content.ts';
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

const ignore = () => undefined;
const volume = volumeName('default_web', 'u1');

describe('hostagent/agents/instance/prepare-disk: restored backups and pool moves', () => {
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
    const image = {
      digest: 'sha256:1',
      architecture: '',
      sizeBytes: 1,
      properties: { [idCountProperty]: '327680' },
    };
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
    const reasons: string[] = [];
    const events = { record: (_of: unknown, _type: string, reason: string) => reasons.push(reason) };
    const deps = {
      isDraining: () => Promise.resolve(false),
      disks,
      wake: ignore,
      events,
      driver: { observe: ignore },
      clock: systemClock,
      records: createInstanceRecords(directory, { warn: ignore }),
      informers: { images: { get: ignore } },
    } as unknown as PrepareDiskDeps; // all that these passes use
    return {
      deps,
      disks,
      driver,
      jobs,
      pools,
      reasons,
      readSpare: async (): Promise<string | undefined> => {
        const record = await deps.records.get(volume);
        return record === 'unreadable' ? record : record?.disk?.sparePool;
      },
      pass: async (spec: Partial<InstanceSpec>, name = 'one'): Promise<string> => {
        const built = buildInstance('web', { uid: 'u1' });
        const parts = {
          pool: { metadata: { name } },
          imageDigest: image.digest,
          limits: {},
        } as InstanceParts; // likewise
        const stored = { ...built, spec: { ...built.spec, ...spec } };
        return (await prepareDisk(deps, stored, 'default_web', parts, signal)).kind;
      },
      /** No job gets its turn until the answer is called. */
      holdJobs: (): (() => Promise<void>) => {
        const { promise, resolve } = Promise.withResolvers<undefined>();
        jobs.ensure({ on: 'other', doing: 'waiting', wake: ignore }, () => promise);
        return () => {
          resolve(undefined);
          return jobs.ended();
        };
      },
    };
  }

  it('gives a disk restored from a backup its previous ID range size, and ignores that size in other images', async () => {
    const { deps, disks } = await openMember();
    const counts: unknown[] = [];
    disks.create = (_pool, _volume, _from, shape) => `${counts.push(shape?.idCount)}`;
    const parts = {
      pool: { metadata: { name: 'one' } },
      imageDigest: 'sha256:1',
      limits: {},
    } as InstanceParts; // all that is read
    const lost = { imageDigest: 'sha256:0', recovery: { backup: 'b', digest: 'sha256:1' } };
    await prepareDisk(deps, buildInstance('web', { uid: 'u1', status: lost }), 'default_web', parts, signal);
    await prepareDisk(deps, buildInstance('db', { uid: 'u2' }), 'default_db', parts, signal);
    assert.deepEqual(counts, [327_680, undefined]);
  });

  describe('after a move to another pool', () => {
    const spec = { moveToPool: 'two' };
    async function move() {
      const member = await openMember();
      const apply = member.driver.apply.bind(member.driver);
      const former = { isReadOnly: true };
      member.driver.apply = (pool, step, until) =>
        former.isReadOnly && pool.name === 'one' && step.action === 'deleteVolume'
          ? Promise.reject(new Error('read-only file system'))
          : apply(pool, step, until);
      const settle = async (...args: Parameters<typeof member.pass>): Promise<string> => {
        const kind = await member.pass(...args);
        await member.jobs.ended();
        return kind;
      };
      for (const _ of [1, 2]) await settle({});
      await settle(spec, 'two');
      return { ...member, former, settle };
    }

    it('is ready while the former pool fails, warns, and removes the spare copy later', async () => {
      const { disks, former, settle, reasons, readSpare } = await move();
      for (const one of [spec, spec, {}, {}]) assert.equal(await settle(one, 'two'), 'ready');
      assert(reasons.includes('CleanupFailed'));
      assert.equal(await readSpare(), 'one');
      former.isReadOnly = false;
      for (const _ of [1, 2]) await settle({}, 'two');
      assert.deepEqual([await readSpare(), await disks.listOf('default_web', signal)], [undefined, [volume]]);
    });

    it('forgets the spare copy in a pool that was deleted', async () => {
      const { pools, settle, readSpare } = await move();
      await pools.remove('one');
      for (const _ of [1, 2]) assert.equal(await settle({}, 'two'), 'ready');
      assert.equal(await readSpare(), undefined);
    });

    it('does not move back into a pool until the removal there has ended', async () => {
      const { disks, former, holdJobs, pass, settle } = await move();
      former.isReadOnly = false;
      const letGo = holdJobs();
      assert.equal(await pass({}, 'two'), 'ready');
      assert.equal(await pass({ moveToPool: 'one' }), 'preparing');
      assert(!disks.isBusy(volume));
      await letGo();
      for (const _ of [1, 2, 3]) await settle({ moveToPool: 'one' });
      assert.notEqual(await disks.find('one', volume, signal), undefined);
      assert.equal(await disks.find('two', volume, signal), undefined);
    });
  });
});
