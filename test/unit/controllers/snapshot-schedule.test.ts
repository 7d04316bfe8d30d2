import assert from 'node:assert/strict';
import { snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { buildCondition, buildMember } from '../../support/build-objects.ts';
import { startSimulator } from '../../support/controllers/simulator.ts';

describe('controllers/snapshot-schedule', () => {
  it('takes snapshots of a volume by the clock, and none while its member is offline', async () => {
    await using simulator = await startSimulator(['a', 'b'].map((name) => buildMember(name)));
    const list = async () => (await simulator.api.list(snapshots, {})).items;
    await simulator.api.create(storageVolumes, {
      apiVersion: storageVolumes.apiVersion,
      kind: storageVolumes.kind,
      metadata: { namespace: 'default', name: 'data', uid: '1', creationTimestamp: '1970-01-01T00:00:00Z' },
      spec: { pool: 'local', snapshots: { schedule: '* * * * *', expiry: '1d' } },
      status: { member: 'b', conditions: [buildCondition('Ready')] },
    });
    await simulator.advance(90_000);
    const [first] = await list();
    assert.match(first?.metadata.name ?? '', /^volume-data\.auto-\d{8}-\d{4}$/);
    assert.deepEqual([first?.spec.of, first?.status?.member], [{ kind: 'StorageVolume', name: 'data' }, 'b']);
    assert.ok(first?.spec.expiresAt !== undefined);

    simulator.silence('b');
    await simulator.advance(60_000);
    const count = (await list()).length;
    await simulator.advance(120_000);
    assert.equal((await list()).length, count);
  });
});
