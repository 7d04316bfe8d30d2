import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { createInstanceDisks } from '../../../src/hostagent/agents/instance/create-instance-disks.ts';
import {
  instanceHostName,
  storageVolumeName,
  volumeName,
} from '../../../src/hostagent/shared/instance-names.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import type { PoolRecord } from '../../../src/hostagent/storage/pool-agent.ts';
import { createSimStorageDriver } from '../../../src/hostagent/storage/sim/sim-storage-driver.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';

describe('hostagent/instance-disks', () => {
  it('does not mistake a custom volume for the disk of an instance in the namespace "volume"', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'muster-disks-'));
    const driver = createSimStorageDriver('dir', systemClock);
    const pool = { name: 'local', uid: 'p1', source: join(directory.path, 'local') };
    const records = createRecordStore<PoolRecord>(join(directory.path, 'records'));
    await records.put(pool.name, { ...pool, driver: 'dir' });
    await driver.apply(pool, { action: 'createPool' }, signal);
    const hostName = instanceHostName('volume', 'blue');
    const own = volumeName(hostName, 'u1');
    for (const name of [own, volumeName(storageVolumeName('blue', 'data'), 'u2')])
      await driver.apply(
        pool,
        { action: 'createVolume', volume: { name, from: { kind: 'nothing' } } },
        signal,
      );
    const disks = createInstanceDisks({
      drivers: { dir: driver, btrfs: driver },
      records,
      store: { find: () => Promise.resolve(undefined) },
      jobs: createJobs({ maxAtOnce: 1, signal }),
    });
    assert.deepEqual(await disks.listOf(hostName, signal), [own]);
  });
});
