import assert from 'node:assert/strict';
import { ConsensusError } from '../../../src/consensus/consensus-error.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { InMemoryStore } from '../../support/consensus/in-memory-store.ts';

describe("apiserver: a write that changes nothing in the member's cache", () => {
  const instances = '/apis/muster.dev/v1alpha1/namespaces/default/instances';
  const merge = { 'content-type': 'application/merge-patch+json' };
  let store: InMemoryStore;
  let server: TestApiServer;
  let api: TestClient;
  const desired = (running: boolean) => api.send('PATCH', `${instances}/web`, { spec: { running } }, merge);

  beforeEach(async () => {
    store = new InMemoryStore();
    server = await startTestApiServer({ store });
    api = createTestClient(server.url, server.adminTls);
    const named = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata: { name: 'web' } };
    const created = await api.send('POST', instances, { ...named, spec: { image: 'i', running: false } });
    assert.equal(created.code, 201);
  });
  afterEach(async () => {
    await api.close();
    await server.close();
  });

  it('is not acknowledged without a quorum', async () => {
    store.failWith(new ConsensusError('NoQuorum', 'no majority'));
    assert.equal((await desired(false)).code, 503);
  });

  it("is still applied if it reverts another member's write that the cache has not seen yet", async () => {
    const barrier = store.readBarrier.bind(store);
    // As on a member that hears of that with the read barrier and not before.
    store.readBarrier = async () => {
      store.readBarrier = barrier;
      await desired(true);
    };
    const { body } = await desired(false);
    assert.equal(body.metadata.generation, 3);
    assert.equal(body.spec['running'], false);
  });
});
