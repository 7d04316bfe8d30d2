import assert from 'node:assert/strict';
import { ConsensusError } from '../../../src/consensus/consensus-error.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { elapse } from '../../support/elapse.ts';
import { waitUntil } from '../../support/wait-until.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const profiles = '/apis/muster.dev/v1alpha1/namespaces/default/profiles';
const mergePatch = { 'content-type': 'application/merge-patch+json' };

describe('apiserver: controllers of the built-in kinds', () => {
  let server: TestApiServer;
  let api: TestClient;

  beforeEach(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
  });
  afterEach(async () => {
    await api.close();
    await server.close();
  });

  async function eventually(path: string, want: number): Promise<void> {
    await waitUntil(async () => assert.equal((await api.send('GET', path)).code, want, path));
  }

  it('refuses to finalize a namespace that is not empty', async () => {
    const path = '/api/v1/namespaces/early';
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'early' } });
    await api.send('POST', `${path}/secrets`, { metadata: { name: 'kept' } });
    const ended = { metadata: { name: 'early' }, spec: { finalizers: [] } };
    const { code, body } = await api.send('PUT', `${path}/finalize`, ended);
    assert.equal(code, 403);
    assert.match(body.message, /"kubernetes" is removed automatically/);
    const more = { ...ended, spec: { finalizers: ['kubernetes', 'x.io/mine'] } };
    assert.equal((await api.send('PUT', `${path}/finalize`, more)).code, 200);
  });

  it('empties a namespace, waits for finalizers, and reports it', async () => {
    const inside = '/api/v1/namespaces/shop/configmaps';
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    await api.send('POST', inside, { metadata: { name: 'plain' } });
    await api.send('POST', inside, { metadata: { name: 'held', finalizers: ['x.io/wait'] } });
    const marked = await api.send('DELETE', '/api/v1/namespaces/shop');
    await eventually(`${inside}/plain`, 404);
    const refused = await api.send('POST', inside, { metadata: { name: 'late' } });
    const waiting = await api.send('GET', '/api/v1/namespaces/shop');
    await api.send('PATCH', `${inside}/held`, { metadata: { finalizers: null } }, mergePatch);
    await eventually('/api/v1/namespaces/shop', 404);
    assert.deepEqual([(marked.body.status as { phase: string }).phase, refused.code], ['Terminating', 403]);
    assert.match(JSON.stringify(waiting.body.status), /configmaps has 1 resource instances/);
    assert.match(
      JSON.stringify(waiting.body.status),
      /finalizers remaining: x.io\/wait in 1 resource instances/,
    );
  });

  it('deletes the objects of a deleted CRD', async () => {
    await api.send('POST', profiles, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Profile',
      metadata: { name: 'a' },
      spec: {},
    });
    await api.send('DELETE', `${definitions}/profiles.muster.dev`);
    await eventually(`${definitions}/profiles.muster.dev`, 404);
    const { code, text } = await api.send('GET', profiles);
    assert.deepEqual([code, text], [404, '404 page not found\n']);
    assert.equal(server.store.range('/registry/muster.dev/profiles/').entries.length, 0);
  });

  const createOwned = async (name: string, uid: string) => {
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid, blockOwnerDeletion: true },
    ];
    await api.send('POST', configMaps, { metadata: { name, ownerReferences } });
  };
  const createOwner = async () =>
    (await api.send('POST', configMaps, { metadata: { name: 'owner' } })).body.metadata.uid;

  it('garbage-collects objects whose owner is gone', async () => {
    await createOwned('child', await createOwner());
    await api.send('DELETE', `${configMaps}/owner`);
    await eventually(`${configMaps}/child`, 404);
  });

  it('delays the deletion of an owner until its dependents are gone', async () => {
    await createOwned('child', await createOwner());
    const { code, body } = await api.send('DELETE', `${configMaps}/owner`, {
      propagationPolicy: 'Foreground',
    });
    await eventually(`${configMaps}/owner`, 404);
    const child = await api.send('GET', `${configMaps}/child`);
    assert.deepEqual([code, body.kind, child.code], [200, 'ConfigMap', 404]);
  });

  it('does not garbage-collect orphaned dependents', async () => {
    await createOwned('child', await createOwner());
    await api.send('DELETE', `${configMaps}/owner`, { propagationPolicy: 'Orphan' });
    await eventually(`${configMaps}/owner`, 404);
    await elapse(300, 'absence');
    const { code, text } = await api.send('GET', `${configMaps}/child`);
    assert.deepEqual([code, text.includes('owner')], [200, false]);
  });

  const events = '/api/v1/namespaces/default/events';
  const storeEvent = (name: string, creationTimestamp: string) => {
    const value = Buffer.from(
      JSON.stringify({ metadata: { name, namespace: 'default', creationTimestamp } }),
    );
    const key = `/registry/core/events/default/${name}`;
    return server.store.commit({ conditions: [], operations: [{ kind: 'put', key, value }] });
  };

  it('deletes expired Events', async () => {
    await storeEvent('old', '2020-01-01T00:00:00Z');
    await storeEvent('new', new Date().toISOString());
    await eventually(`${events}/old`, 404);
    assert.equal((await api.send('GET', `${events}/new`)).code, 200);
  });

  it('continues deleting while the disk is too full for other writes', async () => {
    const account = '/api/v1/namespaces/default/serviceaccounts/default';
    await eventually(account, 200);
    const commit = server.store.commit.bind(server.store);
    server.store.commit = (transaction) =>
      transaction.operations.some(({ kind, key }) => kind === 'put' && key.includes('/serviceaccounts/'))
        ? Promise.reject(new ConsensusError('NoSpace', 'writing an account'))
        : commit(transaction);
    await api.send('DELETE', account);
    await storeEvent('old', '2020-01-01T00:00:00Z');
    await eventually(`${events}/old`, 404);
  });
});
