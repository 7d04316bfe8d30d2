import assert from 'node:assert/strict';
import { instances, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { buildInstance, buildPool, neverAborted as signal } from '../../support/build-objects.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';

describe('apiserver: attaching a local volume', function () {
  this.timeout(60_000);

  it('is refused across members, unless the same write moves the instance', async () => {
    const server = await startTestApiServer();
    const api = createClusterApi({ server: server.url, ...server.adminTls });
    try {
      const status = { subresource: 'status' } as const;
      await api.create(storagePools, buildPool('local'), signal);
      const web = (await api.create(instances, buildInstance('web'), signal)).metadata;
      await api.mergePatch(instances, web, { status: { member: 'n1' } }, status, signal);
      for (const member of ['n1', 'n2']) {
        const { apiVersion, kind } = storageVolumes;
        const metadata = { namespace: 'default', name: `on-${member}` };
        await api.create(storageVolumes, { apiVersion, kind, metadata, spec: { pool: 'local' } }, signal);
        await api.mergePatch(storageVolumes, metadata, { status: { member } }, status, signal);
      }
      const attach = (volume: string, more = {}) => {
        const devices = { data: { type: 'disk', disk: { path: '/data', volume } } };
        return api.mergePatch(instances, web, { spec: { devices, ...more } }, {}, signal);
      };
      await assert.rejects(attach('on-n2'), /volume on-n2 is on member n2, and the instance on n1/);
      await attach('on-n1');
      await attach('on-n2', { placement: { member: 'n2' } });
    } finally {
      await api.close();
      await server.close();
    }
  });
});
