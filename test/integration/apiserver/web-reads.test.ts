import assert from 'node:assert/strict';
import type { UsageSample } from '../../../src/api/cluster/usage-sample.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { musterPath, openSocket, startWebBench, type WebBench } from '../../support/apiserver/web-bench.ts';
import { waitUntil } from '../../support/wait-until.ts';

const instances = `${musterPath}/namespaces/default/instances`;
const drop = 'drop=metadata.managedFields';
const merge = { 'content-type': 'application/merge-patch+json' };
const bytesPerSecond = { read: 1, written: 2, received: 3, sent: 4 };
const sample: UsageSample = { atMs: 1, cpuCount: 1, memoryBytes: 2, processCount: 3, bytesPerSecond };

describe('apiserver: what the web page reads', function () {
  this.timeout(60_000);
  let bench: WebBench;
  const asked: string[] = [];
  const create = (path: string, kind: string, name: string, spec: object) =>
    bench.admin.send('POST', path, { apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name }, spec });

  before(async () => {
    bench = await startWebBench({
      readSamples(member) {
        asked.push(member);
        const running = ['default', 'other'].map((namespace) => ({
          uid: `in-${namespace}`,
          namespace,
          sample,
        }));
        return Promise.resolve(member === 'n1' ? { host: sample, instances: running } : undefined);
      },
    });
    await create(instances, 'Instance', 'web', { image: 'debian' });
  });
  after(() => bench.close());

  for (const path of [instances, `${instances}/web`, '/api/v1/namespaces']) {
    it(`leaves out managedFields of ${path}, and nothing else`, async () => {
      const { text } = await bench.admin.send('GET', path);
      assert.match(text, /managedFields/);
      const want: unknown = JSON.parse(text, (key, value: unknown) =>
        key === 'managedFields' ? undefined : value,
      );
      const byHeader = await bench.admin.send('GET', path, undefined, { accept: `application/json;${drop}` });
      assert.deepEqual(
        [byHeader.body, (await bench.admin.send('GET', `${path}?${drop}`)).body],
        [want, want],
      );
    });
  }

  it('leaves out managedFields in the other response formats too', async () => {
    const forms = ['Table', 'PartialObjectMetadataList'].map(
      (as) => `application/json;as=${as};g=meta.k8s.io;v=v1`,
    );
    for (const accept of [...forms, 'application/yaml']) {
      const { text } = await bench.admin.send('GET', instances, undefined, { accept: `${accept};${drop}` });
      assert.deepEqual([accept, text.includes('web'), text.includes('managedFields')], [accept, true, false]);
    }
  });

  it('includes or omits managedFields per watcher, and sends one event per WebSocket message', async () => {
    const { url, pki } = bench.server;
    const options = { ca: pki.caPem, headers: { cookie: await bench.cookieFor() } };
    const bare = await openSocket(`${url}${instances}?watch=1&${drop}`, options);
    const whole = await openSocket(`${url}${instances}?watch=1`, options);
    await bench.admin.send('PATCH', `${instances}/web`, { spec: { description: 'a' } }, merge);
    await bench.admin.send('DELETE', `${instances}/web`);
    await waitUntil(() => assert.deepEqual([bare.messages.length, whole.messages.length], [3, 3]));
    const describeAll = (messages: readonly Buffer[]) =>
      messages.map((one) => [
        (JSON.parse(String(one)) as { type: string }).type,
        one.includes('managedFields'),
      ]);
    const types = ['ADDED', 'MODIFIED', 'DELETED'];
    assert.deepEqual(
      describeAll(bare.messages),
      types.map((type) => [type, false]),
    );
    assert.deepEqual(
      describeAll(whole.messages),
      types.map((type) => [type, true]),
    );
  });

  it("reports all usage to an administrator and a tenant's own to the tenant, with one request to each online member", async () => {
    for (const [index, online] of ['True', 'True', 'False'].entries()) {
      const name = `n${index + 1}`;
      await create(`${musterPath}/members`, 'Member', name, { address: `${name}:8443` });
      const condition = {
        type: 'Online',
        status: online,
        reason: 'A',
        message: '',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      };
      const status = { id: `${index + 1}`, conditions: [condition] };
      await bench.admin.send('PATCH', `${musterPath}/members/${name}/status`, { status }, merge);
    }
    await bench.admin.send('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings', {
      metadata: { name: 'ana' },
      subjects: [{ kind: 'User', name: 'ana' }],
      roleRef: { kind: 'ClusterRole', name: 'view' },
    });
    const ana = createTestClient(bench.server.url, await bench.server.tlsFor('ana'));
    const [all, own, other, beyond] = await Promise.all([
      bench.admin.send('GET', `${musterPath}/usages`),
      ...['/namespaces/default', '/namespaces/other', ''].map((scope) =>
        ana.send('GET', `${musterPath}${scope}/usages`),
      ),
    ]).finally(() => ana.close());
    const both = { 'in-default': sample, 'in-other': sample };
    assert.deepEqual(all.body, { instances: both, members: { n1: sample }, silent: ['n2', 'n3'] });
    assert.deepEqual(own?.body, { instances: { 'in-default': sample }, members: {}, silent: [] });
    assert.deepEqual([other?.code, beyond?.code, asked], [403, 403, ['n1', 'n2']]);
  });
});
