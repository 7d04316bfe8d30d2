import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import { members, storagePools } from '../../../src/api/generated/resources.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import { createBtrfsDriver } from '../../../src/hostagent/storage/btrfs/btrfs-driver.ts';
import { createCephfsDriver } from '../../../src/hostagent/storage/ceph/fs/cephfs-driver.ts';
import { createDirDriver } from '../../../src/hostagent/storage/dir/dir-driver.ts';
import { createSmartCheck } from '../../../src/hostagent/storage/health/smart-check.ts';
import { createIdRangeAllocator } from '../../../src/hostagent/storage/id-range-allocator.ts';
import { createPoolFiles } from '../../../src/hostagent/storage/pool-files.ts';
import { createNfsDriver } from '../../../src/hostagent/storage/nfs/nfs-driver.ts';
import { createPoolAgent, type PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

const signal = new AbortController().signal;
const name = 'fast';
const someTime = '2026-01-01T00:00:00Z';
const idMap = { base: 1_000_000, count: 65_536 };

describe('hostagent/storage/pool-agent, on real directories', () => {
  let broker: CommandBroker;
  let directory = '';
  const at = (...parts: readonly string[]): string => join(directory, ...parts);

  before(() => {
    broker = createCommandBroker(silentLogger);
  });
  after(() => {
    broker.close();
  });
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-pools-'));
    chmodSync(directory, 0o711);
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  /** A member with one pool, whose object the test may change. */
  const open = async (
    source: string,
    spec: StoragePool['spec'] = { driver: 'dir', dir: { requiresSource: false } },
  ) => {
    const clusterApi = new MemoryClusterApi();
    const records = createRecordStore<PoolRecord>(at('records'));
    const cache: { pool: StoragePool | undefined } = { pool: undefined };
    const desired = (wanted: string): object => ({ spec: { members: [{ name: 'm1', source: wanted }] } });
    await clusterApi.create(storagePools, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name },
      spec: { ...spec, members: [{ name: 'm1', source }] },
    });
    const clock = new FakeClock();
    const ids = createIdRangeAllocator(idMap, createRecordStore(at('ids')));
    const sessions = { open: () => Promise.reject(new Error('no sessions')) };
    const trees = { commands: broker, clock, files: createPoolFiles(broker), idMap, ids, sessions };
    const reconcile = createPoolAgent({
      memberName: 'm1',
      clusterApi,
      records,
      clock,
      random: () => 0,
      logger: silentLogger,
      checkSmart: createSmartCheck(broker, clock),
      events: { record: () => undefined },
      drivers: {
        dir: createDirDriver({ ...trees, directory: at('pools') }),
        cephfs: createCephfsDriver({ ...trees, directory: at('pools') }),
        nfs: createNfsDriver({ ...trees, directory: at('pools'), mappingsDirectory: at('mappings') }),
        btrfs: createBtrfsDriver({ ...trees, directory: at('pools') }),
      },
      pools: {
        start: () => undefined,
        synced: Promise.resolve(),
        get: () => cache.pool,
        list: () => [],
        subscribe: () => () => undefined,
      },
      ceph: { configFile: '', isReady: () => false },
      defaultDirectory: at('pools'),
      onVolumes: () => undefined,
      isImageKnown: () => true,
      hasImage: () => Promise.resolve(true),
    });
    const read = () => clusterApi.get(storagePools, { name });
    return {
      clusterApi,
      records,
      readUid: async () => (await read())?.metadata.uid ?? assert.fail('there is no pool'),
      /** One pass; answers what the member then says of its part. */
      async run() {
        cache.pool = await read();
        await reconcile(name, signal).catch(() => undefined);
        return (await read())?.status?.members?.[0];
      },
      change: (wanted: string) => clusterApi.mergePatch(storagePools, { name }, desired(wanted), {}),
      resize: (size: string) => clusterApi.mergePatch(storagePools, { name }, { spec: { size } }, {}),
      /** One pass over the pool as the leader shows it to its keeper. */
      async runAsKeeper(made: boolean, deletion?: { readonly deletionTimestamp: string }) {
        const pool = (await read()) ?? assert.fail('there is no pool');
        const use = { type: 'InUse', status: 'True', reason: 'CleaningUp', message: '' } as const;
        const conditions = [{ ...use, lastTransitionTime: someTime }];
        cache.pool = {
          ...pool,
          metadata: { ...pool.metadata, ...deletion },
          status: { ...pool.status, keeper: 'm1', made, conditions },
        };
        await reconcile(name, signal).catch(() => undefined);
        return records.list();
      },
      async forget() {
        await clusterApi.delete(storagePools, { name }, {});
        cache.pool = undefined;
        await reconcile(name, signal);
      },
    };
  };

  it('records a partly created pool, and removes it with its object', async () => {
    mkdirSync(at('closed'), { mode: 0o700 });
    const world = await open(at('closed', 'pool'));
    const part = await world.run();
    assert.equal(part?.state, 'Errored');
    assert.match(part.message ?? '', /cannot traverse .*closed; run "chmod o\+x/);
    assert.deepEqual(await world.records.list(), [name]);
    await world.forget();
    assert.deepEqual([readdirSync(at('closed')), await world.records.list()], [[], []]);
  });

  for (const source of ['file', 'file/pool']) {
    it(`deletes a pool that failed because its source is ${source}, and keeps the file`, async () => {
      writeFileSync(at('file'), 'kept');
      const world = await open(at(source));
      assert.equal((await world.run())?.state, 'Errored');
      await world.forget();
      assert.deepEqual([await world.records.list(), statSync(at('file')).size], [[], 4]);
    });
  }

  it('neither creates nor removes a source by default', async () => {
    const world = await open(at('disk'), { driver: 'dir' });
    assert.match((await world.run())?.message ?? '', /the directory does not exist/);
    assert.equal(existsSync(at('disk')), false);
    mkdirSync(at('disk'));
    assert.equal((await world.run())?.state, 'Created');
    await world.forget();
    assert.deepEqual(readdirSync(at('disk')), []);
  });

  it('abandons an unreachable shared pool only if it was never created', async () => {
    const world = await open(name, { driver: 'cephfs', cephfs: { configFile: at('mistyped.conf') } });
    assert.deepEqual(await world.runAsKeeper(false), [name]);
    assert.deepEqual(await world.runAsKeeper(true, { deletionTimestamp: someTime }), [name]);
    assert.deepEqual(await world.runAsKeeper(false, { deletionTimestamp: someTime }), []);
  });

  it('does not mount an NFS export while another member has its host name', async () => {
    const world = await open(name, { driver: 'nfs', nfs: { server: 'nas.invalid', path: '/export' } });
    const kind = { apiVersion: 'muster.dev/v1alpha1', kind: 'Member' } as const;
    await world.clusterApi.create(members, {
      ...kind,
      metadata: { name: 'm2' },
      spec: { address: '192.0.2.2:8443' },
    });
    const reported = { status: { hostname: hostname() } };
    await world.clusterApi.mergePatch(members, { name: 'm2' }, reported, { subresource: 'status' });
    assert.deepEqual(await world.runAsKeeper(true), []);
    const [part] = (await world.clusterApi.get(storagePools, { name }))?.status?.members ?? [];
    assert.equal(part?.state, 'Unavailable');
    assert.match(part.message ?? '', /members m1 and m2 both have the host name/);
  });

  it('grows a file-backed pool, and keeps it in use when a smaller size is requested', async () => {
    const world = await open(at('fast.img'), { driver: 'btrfs', size: '256MiB' });
    await using _ = { [Symbol.asyncDispose]: () => world.forget() };
    assert.equal((await world.run())?.totalBytes, 256 * 1024 ** 2);
    await world.resize('512MiB');
    assert.equal((await world.run())?.totalBytes, 512 * 1024 ** 2);
    await world.resize('300MiB');
    const part = await world.run();
    assert.deepEqual([part?.state, part?.totalBytes], ['Created', 512 * 1024 ** 2]);
    assert.match(part?.message ?? '', /has 512.* and cannot shrink/);
    await world.resize('512MiB');
    assert.equal((await world.run())?.message, undefined);
  });

  it('completes a partly created pool once the obstacle is gone', async () => {
    mkdirSync(at('closed'), { mode: 0o700 });
    const world = await open(at('closed', 'pool'));
    await world.run();
    chmodSync(at('closed'), 0o711);
    assert.equal((await world.run())?.state, 'Created');
  });

  it('keeps serving and warns while a leftover cannot be removed, and removes the others', async () => {
    const world = await open(at('pool'));
    await world.run();
    for (const leftover of ['.old-a', '.old-b', '.old-c']) mkdirSync(at('pool', 'instances', leftover));
    const stuck = at('pool', 'instances', '.old-b');
    execFileSync('mount', ['-t', 'tmpfs', 'none', stuck]);
    const part = await world.run().finally(() => execFileSync('umount', [stuck]));
    assert.deepEqual([part?.state, readdirSync(at('pool', 'instances'))], ['Created', ['.old-b']]);
    assert.match(JSON.stringify(part?.warnings), /cannot be removed/);
    assert.doesNotMatch(JSON.stringify(await world.run()), /cannot be removed/);
  });

  it('switches to a new source after the creation failed at the first', async () => {
    mkdirSync(at('closed'), { mode: 0o700 });
    const world = await open(at('closed', 'pool'));
    await world.run();
    await world.change(at('open'));
    const part = await world.run();
    assert.deepEqual([part?.state, part?.source], ['Created', at('open')]);
    assert.deepEqual(readdirSync(at('closed')), []);
  });

  it('recognizes a pool of an earlier release, and does not recreate it if it is missing', async () => {
    const world = await open(at('pool'));
    assert.equal((await world.run())?.state, 'Created');
    const { uid, driver, source: place } = (await world.records.get(name)) ?? assert.fail();
    // As every release has written it.
    await world.records.put(name, { uid, driver, source: place });
    rmSync(at('pool'), { recursive: true });
    assert.equal((await world.run())?.state, 'Unavailable');
    assert(!existsSync(at('pool')));
  });

  it('lets every container traverse a pool of the first release, also one that is mounted late', async () => {
    const world = await open(at('pool'));
    const uid = await world.readUid();
    await world.records.put(name, { uid, driver: 'dir', source: at('pool') });
    assert.equal((await world.run())?.state, 'Unavailable');

    const directories = [at('pool'), at('pool', 'instances')];
    for (const one of directories) mkdirSync(one, { mode: 0o710 });
    const volume = at('pool', 'instances', 'default_web_0123456789ab');
    mkdirSync(volume, { mode: 0o755 });
    writeFileSync(at('pool', '.muster-pool'), uid);
    assert.equal((await world.run())?.state, 'Created');
    assert.equal(statSync(volume).mode & 0o777, 0o750);
    assert.deepEqual(
      directories.map((one) => statSync(one).mode & 0o777),
      [0o711, 0o711],
    );
  });

  it('reports that its record is damaged, and finds the pool again without it', async () => {
    const world = await open(at('pool'));
    await world.run();
    mkdirSync(at('pool', 'instances', 'default_web_1'));
    writeFileSync(at('records', `${name}.json`), '{"uid"');
    const part = await world.run();
    assert.equal(part?.state, 'Errored');
    assert.match(part.message ?? '', /remove that file: .*reading .*fast\.json/);
    rmSync(at('records', `${name}.json`));
    assert.equal((await world.run())?.state, 'Created');
    assert.deepEqual(readdirSync(at('pool', 'instances')), ['default_web_1']);
  });

  it('does not touch another pool that is mounted in its place', async () => {
    const world = await open(at('pool'));
    await world.run();
    writeFileSync(at('pool', '.muster-pool'), 'another-uid');
    const part = await world.run();
    assert.equal(part?.state, 'Unavailable');
    assert.match(part.message ?? '', /pool another-uid is there instead/);
    await world.forget();
    assert.deepEqual(readdirSync(at('pool')).toSorted(), ['.muster-pool', 'instances']);
  });
});
