import assert from 'node:assert/strict';
import { instances, members, storageVolumes } from '../../../src/api/generated/resources.ts';
import { buildInstance, buildVolume } from '../../support/build-objects.ts';
import { startControllerCluster } from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

describe('controllers: a volume on an evacuated member, used by an unplaced instance', function () {
  this.timeout(60_000);

  it('moves as soon as another member can host the instance', async () => {
    const cluster = await startControllerCluster();
    const getStatus = async () => (await cluster.get(storageVolumes, 'data'))?.status;
    try {
      await cluster.furnish();
      for (const name of ['b', 'c']) await cluster.patch(members, name, { spec: { scheduling: 'manual' } });
      const { apiVersion, kind } = buildVolume('data');
      const metadata = { name: 'data', namespace: 'default' };
      await cluster.create(storageVolumes, {
        apiVersion,
        kind,
        metadata,
        spec: { pool: 'local', member: 'a' },
      });
      await waitUntil(async () => assert.equal((await getStatus())?.member, 'a'));
      await cluster.report(storageVolumes, 'data', { path: '/pool/data' });
      await cluster.patch(members, 'a', { spec: { evacuated: true } });
      const devices = { data: { type: 'disk' as const, disk: { volume: 'data', path: '/data' } } };
      await cluster.create(instances, buildInstance('web', { spec: { devices } }));
      await waitUntil(async () =>
        assert.match(JSON.stringify((await cluster.get(instances, 'web'))?.status), /NoSuitableMember/),
      );
      await cluster.patch(members, 'b', { spec: { scheduling: 'all' } });
      await waitUntil(async () => assert.equal((await getStatus())?.move?.to, 'b'));
    } finally {
      await cluster.close();
    }
  });
});
