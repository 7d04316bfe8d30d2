import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { standbyLabel } from '../../../src/api/storage/snapshot-names.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { createInstanceDisks } from '../../../src/hostagent/agents/instance/create-instance-disks.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import { fetchCopy } from '../../../src/hostagent/standby/fetch-copy.ts';
import type { StandbyRecord } from '../../../src/hostagent/standby/standby-records.ts';
import type { PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import { createSimStorageDriver } from '../../../src/hostagent/storage/sim/sim-storage-driver.ts';
import { restoreVolume } from '../../../src/hostagent/agents/volume/restore-volume.ts';
import { volumeIdOf } from '../../../src/hostagent/shared/volume-id.ts';
import type { VolumeRecord } from '../../../src/hostagent/storage/volume-record.ts';
import {
  buildCondition,
  buildInstance,
  buildVolume,
  neverAborted as signal,
} from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { noTrash } from '../../support/no-trash.ts';

const ignore = () => undefined;
const at = '2026-01-01T00:00:00Z';
const name = 'web.standby-20260101000000';
const of = { kind: 'StorageVolume', name: 'data' } as const;
const volume = buildVolume('data', { conditions: [buildCondition('Ready', { status: 'False' })] });
const snapshot: Snapshot = {
  apiVersion,
  kind: 'Snapshot',
  metadata: {
    namespace: 'default',
    name,
    uid: 's1',
    ownerReferences: [{ apiVersion, ...of, uid: 'uid-data' }],
  },
  spec: { of },
  status: { member: 'a', takenAt: at },
};

function cacheOf<T>(object: T) {
  return {
    start: ignore,
    synced: Promise.resolve(),
    get: () => object,
    list: () => [object],
    subscribe: () => ignore,
  };
}

describe('hostagent: snapshots that a tenant misuses', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-misuse-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Its pool holds nothing, so a restore fails. */
  async function openMember() {
    const driver = createSimStorageDriver('dir', clock);
    const records = createRecordStore<PoolRecord>(join(directory, 'pools'));
    await records.put('local', { uid: 'p1', source: join(directory, 'local'), driver: 'dir' });
    const jobs = createJobs({ maxAtOnce: 1, signal });
    const store = { find: () => Promise.resolve(undefined) };
    return {
      clock,
      jobs,
      logger,
      random: Math.random,
      memberName: 'b',
      events: { record: ignore },
      clusterApi: new MemoryClusterApi([volume, snapshot]),
      disks: createInstanceDisks({ drivers: { dir: driver, btrfs: driver }, records, store, jobs }),
    };
  }

  async function fetchFrom(found: Snapshot): Promise<void> {
    const deps = {
      trash: noTrash,
      ...(await openMember()),
      clusterApi: new MemoryClusterApi([found]),
      records: createRecordStore<StandbyRecord>(join(directory, 'standby')),
      instanceRecords: { get: () => Promise.resolve(undefined) },
      openRemoteSource: () => assert.fail('it is fetched'),
    };
    await fetchCopy(deps, buildInstance('web', { uid: 'uid-web' }), { at, serial: 1 }, signal);
  }

  it('makes no standby copy from a snapshot of something else that has the expected name', async () => {
    await assert.rejects(fetchFrom(snapshot), /does not belong to Instance web/);
  });

  it("makes no standby copy from a user's earlier snapshot that has the expected name", async () => {
    const early: Snapshot = { ...snapshot, spec: { of: { kind: 'Instance', name: 'web' } } };
    await assert.rejects(fetchFrom(early), /was not taken for the standby copy/);
    const metadata = { ...early.metadata, labels: { [standbyLabel]: 'web' } };
    await assert.rejects(fetchFrom({ ...early, metadata }), /it is fetched/);
  });

  it("does not assume that a volume's size limit is still set after a failed restore", async () => {
    const deps = {
      trash: noTrash,
      ...(await openMember()),
      snapshots: cacheOf(snapshot),
      volumes: cacheOf(volume),
      placed: { get: ignore, list: () => [] },
      leaving: { list: () => [] },
      records: createRecordStore<VolumeRecord>(join(directory, 'volumes')),
      instances: { list: () => Promise.resolve([]), observe: () => Promise.resolve(undefined) },
    };
    const id = volumeIdOf(volume);
    const record = { pool: 'local', isMade: true, sizeBytes: 4096 };
    await deps.records.put(id, record);
    await restoreVolume(
      deps,
      { stored: volume, id, path: '', record, restore: { snapshot: name }, wake: ignore },
      signal,
    );
    await deps.jobs.ended();
    const { sizeBytes, restored } = (await deps.records.get(id)) ?? assert.fail();
    assert.deepEqual([sizeBytes, restored], [undefined, undefined]);
  });
});
