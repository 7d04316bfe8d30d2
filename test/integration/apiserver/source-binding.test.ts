import assert from 'node:assert/strict';
import { sourceAnnotation } from '../../../src/api/source-binding.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const base = `/apis/${apiVersion}/namespaces/default`;
const merge = { 'content-type': 'application/merge-patch+json' };
const applying = { 'content-type': 'application/apply-patch+yaml' };

describe('apiserver: a request that deletes its source', () => {
  let server: TestApiServer;
  let admin: TestClient;
  const build = (kind: string, name: string, spec: object, metadata = {}) => ({
    apiVersion,
    kind,
    metadata: { name, ...metadata },
    spec,
  });
  async function send(...request: Parameters<TestClient['send']>) {
    const { code, body, text } = await admin.send(...request);
    assert(code < 300, text);
    return body.metadata as { uid: string; resourceVersion: string; annotations?: Record<string, string> };
  }
  const create = (kind: string, name: string, spec: object, metadata = {}) =>
    send('POST', `${base}/${kind.toLowerCase()}s`, build(kind, name, spec, metadata));
  const bindingOf = ({ annotations }: Awaited<ReturnType<typeof send>>) => annotations?.[sourceAnnotation];

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const move = (kind: string, name: string) => ({
    of: { kind, name },
    mode: 'Move',
    targetNamespace: 'default',
    name: 'moved',
  });
  const requests = [
    ['Instance', 'Instance', 'web', { image: 'i' }, { image: 'i', renamedFrom: 'web' }],
    ['Transfer', 'Instance', 'db', { image: 'i' }, move('Instance', 'db')],
    ['Transfer', 'StorageVolume', 'data', { pool: 'local' }, move('StorageVolume', 'data')],
  ] as const;
  for (const [kind, sourceKind, source, sourceSpec, spec] of requests)
    it(`stays bound to the first ${sourceKind} of its name, however the ${kind} is written again`, async () => {
      const name = `of-${source}`;
      const path = `${base}/${kind.toLowerCase()}s/${name}`;
      const wanted = `${source}/${(await create(sourceKind, source, sourceSpec)).uid}`;
      const apply = () => send('PATCH', `${path}?fieldManager=flux`, build(kind, name, spec), applying);
      assert.equal(bindingOf(await apply()), wanted);
      await send('DELETE', `${base}/${sourceKind.toLowerCase()}s/${source}`);
      const later = `${source}/${(await create(sourceKind, source, sourceSpec)).uid}`;

      const applied = await apply();
      const { resourceVersion } = applied;
      const replaced = await send('PUT', path, build(kind, name, spec, { resourceVersion }));
      const forged = { metadata: { annotations: { [sourceAnnotation]: later } } };
      const patched = await send('PATCH', path, forged, merge);
      await send('DELETE', path);
      const recreated = await create(kind, name, spec, { annotations: patched.annotations });
      assert.deepEqual([applied, replaced, patched, recreated].map(bindingOf), Array(4).fill(wanted));

      const change = kind === 'Transfer' ? { request: 'again' } : { renamedFrom: null };
      const changed = await send('PATCH', path, { spec: change }, merge);
      assert.equal(bindingOf(changed), kind === 'Transfer' ? later : undefined);
    });

  it('is bound to nothing if the name is free, and ignores the binding of another name', async () => {
    const annotations = { [sourceAnnotation]: 'other/1' };
    const early = await create('Instance', 'early', { renamedFrom: 'free' }, { annotations });
    assert.equal(bindingOf(early), 'free/');
  });
});
