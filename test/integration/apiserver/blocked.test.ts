import assert from 'node:assert/strict';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

describe('apiserver: a member that is blocked because its release is too old', () => {
  const state: { problem?: string } = {};
  let server: TestApiServer;

  before(async () => {
    server = await startTestApiServer({ findBlock: () => state.problem });
  });
  after(() => server.close());

  it("serves the cluster's agents, and refers all other clients to another member", async () => {
    const admin = createTestClient(server.url, server.adminTls);
    const { certPem, keyPem } = await server.pki.issueMember('n1');
    const agent = createTestClient(server.url, { caPem: server.pki.caPem, certPem, keyPem });
    const path = '/apis/muster.dev/v1alpha1/members';
    const ask = async () => [
      (await admin.send('GET', path)).code,
      (await admin.send('GET', '/apis')).code,
      (await admin.send('GET', '/livez')).code,
      (await agent.send('GET', path)).code,
    ];
    try {
      assert.deepEqual(await ask(), [200, 200, 200, 200]);
      state.problem = 'it is too old';
      assert.deepEqual(await ask(), [503, 200, 200, 200]);
      assert.match((await admin.send('GET', path)).text, /use another one: it is too old/);
      delete state.problem;
      assert.deepEqual(await ask(), [200, 200, 200, 200]);
    } finally {
      await Promise.all([admin.close(), agent.close()]);
    }
  });
});
