import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { KubeConfig } from '@kubernetes/client-node';
import * as generated from '../../../src/api/generated/resources.ts';
import * as exported from '../../../src/client/index.ts';
import {
  ApiError,
  configMaps,
  createClient,
  instances,
  members,
  namespaces,
  type Change,
  type Client,
  type ConfigMap,
} from '../../../src/client/index.ts';
import { startTestApiServer, type TestApiServer, type TestTls } from '../../support/apiserver/api-server.ts';
import { eventually } from '../../support/eventually.ts';

const mine = { fieldManager: 'test' };

function openClient(server: string, { caPem, certPem, keyPem }: TestTls, namespace?: string): Client {
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromOptions({
    clusters: [{ name: 'c', server, caData: encode(caPem) }],
    users: [{ name: 'u', certData: encode(certPem), keyData: encode(keyPem) }],
    contexts: [{ name: 'x', cluster: 'c', user: 'u', namespace }],
    currentContext: 'x',
  });
  return createClient(kubeConfig);
}

/** Forwards to the server while `isUp`. */
async function startRelay(url: string) {
  const sockets = new Set<Socket>();
  const state = { isUp: true };
  const server = createServer((inner) => {
    const outer = connect(Number(new URL(url).port), '127.0.0.1');
    for (const socket of [inner, outer]) sockets.add(socket.on('error', () => undefined));
    inner.pipe(outer).pipe(inner);
    if (!state.isUp) cut();
  });
  function cut(): void {
    state.isUp = false;
    for (const socket of sockets) socket.destroy();
  }
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    state,
    cut,
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => (cut(), void server.close()),
  };
}

describe('client: the typed client', function () {
  this.timeout(30_000);
  let api: TestApiServer;
  let client: Client;
  let count = 0;

  const put = (name: string, value = '1') =>
    client.apply(configMaps, { metadata: { name }, data: { value } }, mine);
  const describeChange = ({ type, object }: Change<ConfigMap>): string =>
    `${type} ${object.metadata.name}=${object.data?.['value'] ?? ''}`;
  const untilSeen = (seen: readonly string[], wanted: readonly string[]): Promise<void> =>
    eventually('the changes', 20_000, () => Promise.resolve().then(() => assert.deepEqual(seen, wanted)));
  const report = (
    name: string,
    observedGeneration: number,
    ...conditions: readonly (readonly [string, 'False' | 'True'])[]
  ) => {
    const common = {
      reason: 'Because',
      message: 'of this',
      lastTransitionTime: '2026-01-01T00:00:00Z',
      observedGeneration,
    };
    const status = { conditions: conditions.map(([type, value]) => ({ ...common, type, status: value })) };
    return client.applyStatus(instances, { metadata: { name }, status }, { ...mine, force: true });
  };

  before(async () => void (api = await startTestApiServer()));
  after(() => api.close());
  beforeEach(async () => {
    client = openClient(api.url, api.adminTls, `n${(count += 1)}`);
    await client.apply(namespaces, { metadata: { name: client.namespace } }, mine);
  });

  it('exports the expected public names, and each kind', () => {
    const names = [
      'ApiError',
      'configMaps',
      'createClient',
      'events',
      'namespaces',
      'secrets',
      ...Object.keys(generated),
    ];
    assert.deepEqual(Object.keys(exported).toSorted(), names.toSorted());
  });

  it('applies, gets, lists and deletes in the namespace of its context', async () => {
    const web = await client.apply(
      instances,
      { metadata: { name: 'web', labels: { app: 'shop' } }, spec: { image: 'busybox' } },
      mine,
    );
    assert.deepEqual(
      [web.metadata.namespace, typeof web.metadata.creationTimestamp],
      [client.namespace, 'string'],
    );
    assert.deepEqual(await client.get(instances, 'web'), web);
    assert.deepEqual(await client.list(instances, { labelSelector: 'app in (shop)' }), [web]);
    assert.deepEqual(await client.list(instances, { allNamespaces: true }), [web]);
    assert.deepEqual(
      [await client.list(instances, { namespace: 'default' }), await client.list(members)],
      [[], []],
    );
    await client.apply(configMaps, { metadata: { name: 'tried' } }, { ...mine, dryRun: true });
    await client.delete(instances, 'web');
    await client.delete(instances, 'web');
    assert.deepEqual(
      [await client.get(instances, 'web'), await client.get(configMaps, 'tried')],
      [undefined, undefined],
    );
  });

  it("rejects with the server's reason, and refuses names that would change the URL path", async () => {
    await put('a');
    const theirs = (force: boolean) =>
      client.apply(
        configMaps,
        { metadata: { name: 'a' }, data: { value: '2' } },
        { fieldManager: 'other', force },
      );
    await assert.rejects(theirs(false), (error) => error instanceof ApiError && error.reason === 'Conflict');
    await theirs(true);
    await assert.rejects(client.get({ ...instances, plural: 'instanses' }, 'a'), { reason: 'NotFound' });
    for (const name of ['', '.', '..']) await assert.rejects(client.delete(configMaps, name), TypeError);
    const limited = openClient(api.url, await api.tlsFor('someone'));
    await assert.rejects(limited.informer(configMaps), ApiError);
    assert.equal((await client.list(configMaps)).length, 1);
  });

  it('resumes a watch after an outage, and after its resourceVersion has expired', async () => {
    using relay = await startRelay(api.url);
    const seen = new Array<string>();
    const retries = new Array<Error>();
    await Promise.all([put('gone'), put('kept')]);
    const watching = openClient(relay.url, api.adminTls, client.namespace)
      .watch(configMaps, { onRetry: (error) => retries.push(error) })
      .subscribe((change) => seen.push(describeChange(change)));
    try {
      await untilSeen(seen, ['ADDED gone=1', 'ADDED kept=1']);
      seen.length = 0;
      relay.cut();
      await put('kept', '2');
      relay.state.isUp = true;
      await untilSeen(seen, ['MODIFIED kept=2']);
      relay.cut();
      await client.delete(configMaps, 'gone');
      await put('kept', '3');
      await put('new');
      api.store.compact(api.store.revision);
      relay.state.isUp = true;
      await untilSeen(seen, ['MODIFIED kept=2', 'DELETED gone=1', 'MODIFIED kept=3', 'ADDED new=1']);
      assert(retries.length > 0);
    } finally {
      watching.unsubscribe();
    }
  });

  it('has an informer that updates its cache before it emits each change', async () => {
    await put('a');
    const informer = await client.informer(configMaps);
    const seen: string[] = [];
    informer.changes.subscribe({
      next: (change) =>
        seen.push(`${describeChange(change)} ${informer.get('a')?.data?.['value'] ?? 'none'}`),
      complete: () => seen.push('complete'),
    });
    await put('a', '2');
    await client.delete(configMaps, 'a');
    await untilSeen(seen, ['ADDED a=1 1', 'MODIFIED a=2 2', 'DELETED a=2 none']);
    informer.stop();
    assert.deepEqual([informer.list(), seen.at(-1)], [[], 'complete']);
  });

  it('waits for a condition of the current spec, and says why it gives up', async () => {
    const apply = (description: string) =>
      client.apply(instances, { metadata: { name: 'web' }, spec: { image: 'busybox', description } }, mine);
    const wait = (timeoutMs = 20_000) => client.waitFor(instances, 'web', 'Ready', { timeoutMs });
    await assert.rejects(wait(200), { reason: 'Timeout', message: /within 200 ms/ });
    const early = wait();
    await apply('first');
    await report('web', 1, ['Ready', 'True']);
    assert.equal((await early).metadata.generation, 1);
    await apply('second');
    await report('web', 1, ['Ready', 'True']);
    await assert.rejects(wait(500), { reason: 'Timeout' });
    await report('web', 2, ['Ready', 'False'], ['Stalled', 'True']);
    await assert.rejects(wait(), /Instance n\d+\/web is stalled: of this/);
    assert.equal(
      (await client.waitFor(instances, 'web', 'Ready', { status: 'False' })).metadata.generation,
      2,
    );
  });
});
