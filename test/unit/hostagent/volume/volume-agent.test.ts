import assert from 'node:assert/strict';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { StorageVolume } from '../../../../src/api/generated/storage-volume.ts';
import {
  createVolumeAgent,
  type VolumeAgentDeps,
} from '../../../../src/hostagent/agents/volume/volume-agent.ts';
import type { VolumeRecord } from '../../../../src/hostagent/storage/volume-record.ts';
import { buildCondition, buildPool, buildVolume, neverAborted } from '../../../support/build-objects.ts';

/** A member that has the volume `data` in its pool. */
function buildMember(reason: string, status: StorageVolume['status'], known?: VolumeRecord) {
  const conditions = [buildCondition('Ready', { status: 'False', reason })];
  const volume = buildVolume('data', { ...status, conditions });
  const host = { record: known, isBusy: false, isPoolMade: true, resizes: 0 };
  const deps = {
    volumes: { get: () => structuredClone(volume) },
    arrivingVolumes: { get: () => undefined },
    arrivals: { drop: () => undefined },
    copies: { removeUnneeded: () => undefined },
    clock: { now: () => 0 },
    events: { record: () => undefined },
    records: { get: () => host.record, put: (_id: string, record: VolumeRecord) => (host.record = record) },
    disks: {
      find: () => (host.isPoolMade ? '/pool/data' : assert.fail('check that its disk is mounted. The pool')),
      isPoolMade: () => host.isPoolMade,
      isShared: () => true,
      isBusy: () => host.isBusy,
      findBytes: () => undefined,
      findReplacement: () => (host.isBusy ? 'going back' : undefined),
      readSpace: () => undefined,
      limit: () => (host.resizes += 1),
    },
    clusterApi: {
      get: () => buildPool('local'),
      mergePatch: (_resource: unknown, _name: unknown, patch: StorageVolume) =>
        Object.assign(volume.status, patch.status),
    },
  } as unknown as VolumeAgentDeps; // all that these passes use
  /** Answers why it is ready then, or not. */
  const pass = async (): Promise<string | undefined> => {
    await createVolumeAgent(deps)('default/data', neverAborted);
    return findCondition(volume.status, 'Ready')?.reason;
  };
  return { deps, host, pass, volume };
}

describe('hostagent/agents/volume/volume-agent', () => {
  const made = { pool: 'local', isMade: true };

  it('waits for a pool that is being created, without reporting a failure', async () => {
    const { host, pass } = buildMember('Placed', { path: undefined });
    host.isPoolMade = false;
    assert.equal(await pass(), 'PoolNotReady');
    host.isPoolMade = true;
    assert.equal(await pass(), 'Made');
  });

  // The second: another snapshot was named in between, which does not exist.
  for (const reason of ['Restoring', 'SnapshotNotFound']) {
    it(`does not report a volume as ready while a withdrawn restore is still running, after ${reason}`, async () => {
      const { host, pass } = buildMember(reason, {}, made);
      host.isBusy = true;
      assert.equal(await pass(), reason);
      host.isBusy = false;
      assert.equal(await pass(), 'Made');
    });
  }

  it('does not act on a record that a running restore is about to change', async () => {
    const { deps, host, pass, volume } = buildMember('Restoring', {}, made);
    const restore = { snapshot: 'data.transfer-a' };
    volume.spec.restore = restore;
    host.isBusy = true;
    Object.assign(deps, { snapshots: { get: () => assert.fail('it would be restored again') } });
    assert.equal(await pass(), 'Restoring');
    Object.assign(host, { isBusy: false, record: { ...made, restored: restore } });
    assert.equal(await pass(), 'Made');
  });

  for (const [when, record] of [
    ['as it takes it up', undefined],
    ['after a restart in between', { ...made, epoch: 2 }],
  ] as const) {
    it(`resizes no shared volume that may still be handed over, ${when}`, async () => {
      const { host, pass, volume } = buildMember('Moving', { epoch: 2, formerMembers: ['b'] }, record);
      volume.spec.size = '1GiB';
      assert.deepEqual([await pass(), host.resizes], ['Arrived', 0]);
      assert.deepEqual([await pass(), host.resizes], ['Made', 1]);
    });
  }
});
