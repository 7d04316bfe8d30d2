import assert from 'node:assert/strict';
import type { StorageVolumeStatus } from '../../../src/api/generated/storage-volume.ts';
import { promoteVolume } from '../../../src/hostagent/move/promote-volume.ts';
import { buildVolume, neverAborted } from '../../support/build-objects.ts';

const healed = { instance: 'db', serial: 1, epoch: 2 };

/** On a host that has no record of the volume. Returns whether the agent has to wait, and what was changed. */
async function promote(hasCopy: boolean, status: StorageVolumeStatus = {}) {
  const stored = { ...buildVolume('data'), status: { member: 'a', epoch: 2, healed, ...status } };
  const changes: string[] = [];
  const deps = {
    clusterApi: { get: () => Promise.resolve(stored) },
    records: { get: () => Promise.resolve(undefined), put: () => Promise.resolve(changes.push('record')) },
    disks: {
      isBusy: () => false,
      find: (_pool: string, name: string) =>
        Promise.resolve(hasCopy && name.startsWith('standby') ? '/' : undefined),
      changeSnapshot: (_pool: string, { action }: { action: string }) => changes.push(action),
    },
  } as unknown as Parameters<typeof promoteVolume>[0];
  return [(await promoteVolume(deps, stored, neverAborted)) !== undefined, changes];
}

describe('hostagent/move/promote-volume', () => {
  it('promotes the copy', async () => {
    assert.deepEqual(await promote(true), [true, ['renameVolume']]);
  });

  it('leaves a volume whose copy is missing to be reported as lost, and restored from a backup', async () => {
    assert.deepEqual(await promote(false), [false, []]);
    assert.deepEqual(await promote(true, { recovery: { backup: 'b', digest: 'd' } }), [false, []]);
  });

  it('never promotes an old copy again on a host that has lost its records', async () => {
    assert.deepEqual(await promote(true, { healed: { ...healed, promoted: true } }), [false, []]);
  });
});
