import assert from 'node:assert/strict';
import { configMaps, type ConfigMap } from '../../../src/api/builtin.ts';
import { isApiError } from '../../../src/api/api-error.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer, type TestTls } from '../../support/apiserver/api-server.ts';

const limit = (): AbortSignal => AbortSignal.timeout(10_000);

function buildSettings(name: string, value = 'x'): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'default', name }, data: { value } };
}

/** Resolves at its end; what was under way may still come. */
async function drain(watch: AsyncIterator<unknown>): Promise<void> {
  while ((await watch.next()).done !== true);
}

describe('apiserver: requests from within the process', () => {
  let server: TestApiServer;
  let clusterApi: ClusterApiConnection;

  const enterAs = ({ certPem }: TestTls): ClusterApiConnection =>
    createClusterApi({
      server: 'https://nowhere.invalid',
      caPem: '',
      connectInside: () => server.server.connectInside(certPem),
    });

  beforeEach(async () => {
    server = await startTestApiServer();
    clusterApi = enterAs(server.adminTls);
  });
  afterEach(async () => {
    await clusterApi.close();
    await server.close();
  });

  it('are answered as those that come over the network, large ones and many at once', async () => {
    const value = 'x'.repeat(500_000);
    const names = Array.from({ length: 50 }, (_, index) => `one-${index}`);
    await clusterApi.create(configMaps, buildSettings('large', value), limit());
    await Promise.all(names.map((name) => clusterApi.create(configMaps, buildSettings(name), limit())));
    const { items } = await clusterApi.list(configMaps, { namespace: 'default' }, limit());
    assert.equal(items.length, names.length + 1);
    assert.equal(items.find(({ metadata }) => metadata.name === 'large')?.data?.['value'], value);
  });

  it('have the rights of the certificate, and no others', async () => {
    const stranger = enterAs(await server.tlsFor('ada'));
    try {
      await assert.rejects(
        stranger.get(configMaps, { namespace: 'default', name: 'one' }, limit()),
        (error) => isApiError(error, 'Forbidden') && error.message.includes('ada'),
      );
    } finally {
      await stranger.close();
    }
  });

  it('watch changes until they are aborted or the server stops', async () => {
    const { resourceVersion } = await clusterApi.list(configMaps, {}, limit());
    const stop = new AbortController();
    const from = { resourceVersion };
    const watch = clusterApi.watch(configMaps, from, stop.signal)[Symbol.asyncIterator]();
    const first = watch.next();
    await clusterApi.create(configMaps, buildSettings('one'), limit());
    const seen = await first;
    assert(seen.done !== true && seen.value.type === 'ADDED');
    assert.equal(seen.value.object.metadata.name, 'one');
    stop.abort();
    assert.equal((await watch.next()).done, true);

    const other = clusterApi.watch(configMaps, from, limit())[Symbol.asyncIterator]();
    assert.equal((await other.next()).done, false);
    const end = drain(other);
    await server.server.close();
    await end;
  });
});
