import assert from 'node:assert/strict';
import { restoreAnnotation } from '../../../src/api/names.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { type Tenant, createTenant } from '../../support/apiserver/tenant.ts';

const uid = '0a1b2c3d-0a1b-4c3d-8e4f-0a1b2c3d4e5f';

describe('an object that the cluster has lost', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let tenant: Tenant;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    tenant = await createTenant({ ...server, namespace: 'shop' });
  });
  after(async () => {
    await Promise.all([tenant.close(), admin.close()]);
    await server.close();
  });

  function build(name: string, metadata: object = { uid }): object {
    return {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      spec: { image: 'busybox' },
      metadata: { name, annotations: { [restoreAnnotation]: 'true' }, ...metadata },
      status: { member: 'n1', epoch: 3, imageDigest: 'sha256:1' },
    };
  }

  it('restores an object with its UID and status, without the restore marker', async () => {
    const { code, body, text } = await admin.send('POST', tenant.path('instances'), build('web'));
    assert.equal(code, 201, text);
    const { metadata, status } = body as { metadata: { uid: string; annotations?: object }; status: object };
    assert.deepEqual(
      [metadata.uid, status],
      [uid, { member: 'n1', epoch: 3, imageDigest: 'sha256:1', observedGeneration: -1 }],
    );
    assert.deepEqual(metadata.annotations ?? {}, {});
  });

  it('restores an object without a status, such as a pool with a UID from a host', async () => {
    const pool = { apiVersion: 'muster.dev/v1alpha1', kind: 'StoragePool', spec: { driver: 'dir' } };
    const metadata = { name: 'fast', uid, annotations: { [restoreAnnotation]: 'true' } };
    const path = '/apis/muster.dev/v1alpha1/storagepools';
    const { code, body, text } = await admin.send('POST', path, { ...pool, metadata });
    assert.equal(code, 201, text);
    assert.equal((body as { metadata: { uid: string } }).metadata.uid, uid);
  });

  it('does not restore an object over an existing one', async () => {
    assert.equal((await admin.send('POST', tenant.path('instances'), build('web'))).code, 409);
  });

  it('validates a restored object like any other', async () => {
    const wrong = { ...build('other'), status: { member: 7 } };
    assert.equal((await admin.send('POST', tenant.path('instances'), wrong)).code, 422);
    const answer = await admin.send('POST', tenant.path('instances'), build('other', { uid: '../etc' }));
    assert.match(answer.text, /metadata\.uid must be its original uid/);
  });

  it('refuses a restore by an administrator of the namespace', async () => {
    const { code, text } = await tenant.api.send('POST', tenant.path('instances'), build('mine'));
    assert.equal(code, 403, text);
    assert.match(text, /cannot restore resource .* at the cluster scope/);
  });

  it('assigns a new UID unless a restore is requested', async () => {
    const object = build('new', { uid, annotations: {} });
    const { body } = await tenant.api.send('POST', tenant.path('instances'), object);
    const { metadata, status } = body as { metadata: { uid: string }; status?: object };
    assert.notEqual(metadata.uid, uid);
    assert.deepEqual(status, { observedGeneration: -1 });
  });
});
