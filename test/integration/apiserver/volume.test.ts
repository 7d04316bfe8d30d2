import assert from 'node:assert/strict';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';

describe('apiserver: the snapshot schedule of a volume', () => {
  it('refuses a size that cannot be parsed', async () => {
    const server = await startTestApiServer();
    const admin = createTestClient(server.url, server.adminTls);
    const create = (schedule: string) =>
      admin.send('POST', '/apis/muster.dev/v1alpha1/namespaces/default/storagevolumes', {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'StorageVolume',
        metadata: { name: 'data' },
        spec: { pool: 'local', snapshots: { schedule } },
      });
    try {
      assert.match((await create('@dayly')).text, /spec\.snapshots\.schedule: Invalid value/);
      assert.equal((await create('@daily')).code, 201);
    } finally {
      await admin.close();
      await server.close();
    }
  });
});

describe('apiserver: the size of a block volume', () => {
  it('allows reverting a larger size only until the volume has grown', async () => {
    const server = await startTestApiServer();
    const admin = createTestClient(server.url, server.adminTls);
    const volumes = '/apis/muster.dev/v1alpha1/namespaces/default/storagevolumes';
    const change = async (suffix: string, part: object) => {
      const stored = JSON.parse((await admin.send('GET', `${volumes}/data`)).text) as object;
      return admin.send('PUT', `${volumes}/data${suffix}`, { ...stored, ...part });
    };
    const sized = (size: string) => ({ spec: { pool: 'local', contentType: 'block', size } });
    const ready = { type: 'Ready', status: 'True', reason: 'Ready', message: '' };
    try {
      const named = { apiVersion: 'muster.dev/v1alpha1', kind: 'StorageVolume', metadata: { name: 'data' } };
      await admin.send('POST', volumes, { ...named, ...sized('8TiB') });
      assert.match((await change('', sized('8'))).text, /is in bytes; write 8MiB or 8GiB/);
      assert.equal((await change('', sized('8GiB'))).code, 200);
      const conditions = [{ ...ready, lastTransitionTime: '2026-01-01T00:00:00Z' }];
      assert.equal((await change('/status', { status: { conditions } })).code, 200);
      assert.match((await change('', sized('4GiB'))).text, /has 8GiB and cannot shrink/);
      assert.equal((await change('', sized('99999999EiB'))).code, 422);
      assert.equal((await change('', sized('9GiB'))).code, 200);
    } finally {
      await admin.close();
      await server.close();
    }
  });
});
