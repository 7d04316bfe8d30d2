import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { toMovingVolume } from '../../../src/api/placement/move.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { packTexts } from '../../../src/base/tar/plain-files.ts';
import { createInstanceDisks } from '../../../src/hostagent/agents/instance/create-instance-disks.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import type { PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import { createSimStorageDriver } from '../../../src/hostagent/storage/sim/sim-storage-driver.ts';
import { StrayVolumes } from '../../../src/hostagent/volume/stray-volumes.ts';
import { VolumeCopies } from '../../../src/hostagent/move/volume-copies.ts';
import { volumeIdOf } from '../../../src/hostagent/shared/volume-id.ts';
import type { VolumeRecord } from '../../../src/hostagent/storage/volume-record.ts';
import { buildInstance, buildVolume, neverAborted as signal } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { noTrash } from '../../support/no-trash.ts';

describe('hostagent/move/volume-copies', () => {
  it('lets no move overwrite the volume of a stray (orphaned) instance', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'muster-copies-'));
    // It was healed away from b with web, and another instance brings it back.
    const volume = buildVolume('data', {
      epoch: 2,
      healed: { instance: 'web', serial: 1, epoch: 2 },
      move: { to: 'b', instance: 'db' },
    });
    const carrier = buildInstance('db', {
      status: { move: { to: 'b', reason: 'Requested', volumes: [toMovingVolume(volume)] } },
    });
    const name = volumeIdOf(volume);
    const driver = createSimStorageDriver('dir', clock);
    const pool = { name: 'local', uid: 'p1', source: join(directory.path, 'local') };
    const pools = createRecordStore<PoolRecord>(join(directory.path, 'pools'));
    const records = createRecordStore<VolumeRecord>(join(directory.path, 'volumes'));
    await pools.put('local', { ...pool, driver: 'dir' });
    await records.put(name, { pool: 'local', isMade: true, epoch: 1 });
    await driver.apply(pool, { action: 'createPool' }, signal);
    await driver.apply(pool, { action: 'createVolume', volume: { name, from: { kind: 'nothing' } } }, signal);
    const disks = createInstanceDisks({
      drivers: { dir: driver, btrfs: driver },
      records: pools,
      store: { find: () => Promise.resolve(undefined) },
      jobs: createJobs({ maxAtOnce: 1, signal }),
    });
    const ignore = () => undefined;
    const copies = new VolumeCopies({
      clock,
      disks,
      logger,
      random: Math.random,
      records,
      memberName: 'b',
      events: { record: ignore },
      wake: ignore,
      clusterApi: new MemoryClusterApi([volume]),
      strays: new StrayVolumes([]),
      isDiscarded: () => false,
      isMounted: () => assert.fail(),
      trash: { ...noTrash, keepDisplaced: () => assert.fail() },
      openRemoteSource: () => ({
        source: ({ kind }) =>
          Readable.from([kind === 'offer' ? Buffer.from('{"snapshots":[]}') : packTexts([], 0)]),
        machine: () => assert.fail(),
        [Symbol.dispose]: ignore,
      }),
    });
    const receive = () => copies.receive({ carrier, isLast: false, report: ignore }, signal);

    await assert.rejects(receive(), /may be newer than the volume/);
    assert.notEqual(await disks.find('local', name, signal), undefined);
  });
});
