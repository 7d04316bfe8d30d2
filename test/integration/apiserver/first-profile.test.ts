import assert from 'node:assert/strict';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const profilesOf = (namespace: string): string =>
  `/apis/muster.dev/v1alpha1/namespaces/${namespace}/profiles`;

describe('apiserver: the first profile of a namespace', () => {
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'fast' } },
    eth0: { type: 'nic', nic: { network: 'lan' } },
  };
  let server: TestApiServer;
  let api: TestClient;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    const spec = { devices, config: { 'environment.TOKEN': 'secret' } };
    await create(profilesOf('default'), 'Profile', { metadata: { name: 'default' }, spec });
  });
  after(async () => {
    await api.close();
    await server.close();
  });

  async function create(path: string, kind: string, object: object): Promise<void> {
    const apiVersion = kind === 'Namespace' ? 'v1' : 'muster.dev/v1alpha1';
    const { code, text } = await api.send('POST', path, { apiVersion, kind, ...object });
    assert.equal(code, 201, text);
  }

  it('is created with the namespace, with the disk and the NIC of the cluster’s default profile', async () => {
    await create('/api/v1/namespaces', 'Namespace', { metadata: { name: 'blue' } });
    const { body } = await api.send('GET', `${profilesOf('blue')}/default`);
    assert.deepEqual(body.spec, { devices });
  });

  it('does not come back once it is deleted', async () => {
    await create('/api/v1/namespaces', 'Namespace', { metadata: { name: 'red' } });
    await api.send('DELETE', `${profilesOf('red')}/default`);
    await api.send(
      'PATCH',
      '/api/v1/namespaces/red',
      { metadata: { labels: { a: 'b' } } },
      {
        'content-type': 'application/merge-patch+json',
      },
    );
    assert.equal((await api.send('GET', `${profilesOf('red')}/default`)).code, 404);
  });

  it('is not created by a dry run', async () => {
    const namespace = { metadata: { name: 'green' } };
    await create('/api/v1/namespaces?dryRun=All', 'Namespace', namespace);
    assert.equal((await api.send('GET', `${profilesOf('green')}/default`)).code, 404);
  });
});
