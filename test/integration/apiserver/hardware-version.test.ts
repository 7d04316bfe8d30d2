import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { specForImport } from '../../../src/api/formats/export-index.ts';
import { restoreAnnotation } from '../../../src/api/names.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { exportedAnnotation } from '../../../src/api/storage/snapshot-content.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}`;
const instances = `${root}/namespaces/default/instances`;
const vm = { type: 'virtual-machine' } as const;

describe('apiserver: the hardware version of a VM', () => {
  let server: TestApiServer;
  let admin: TestClient;

  async function send(
    method: 'GET' | 'PATCH' | 'POST' | 'PUT',
    path: string,
    body?: object,
    patch = 'merge-patch+json',
  ): Promise<unknown> {
    const headers = method === 'PATCH' ? { 'content-type': `application/${patch}` } : {};
    const { code, text } = await admin.send(method, path, body, headers);
    assert(code < 300, text);
    return JSON.parse(text);
  }
  const build = (name: string, spec: object) => ({ apiVersion, kind: 'Instance', metadata: { name }, spec });
  const versionOf = async (answer: Promise<unknown>) => valueAt(await answer, ['spec', 'hardwareVersion']);
  const create = (name: string, spec: object) => versionOf(send('POST', instances, build(name, spec)));
  const patch = (name: string, spec: object) => versionOf(send('PATCH', `${instances}/${name}`, { spec }));
  const apply = (name: string, spec: object) =>
    versionOf(send('PATCH', `${instances}/${name}?fieldManager=git`, build(name, spec), 'apply-patch+yaml'));

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    await send('POST', `${root}/clusters`, {
      apiVersion,
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: {},
    });
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  it('stays absent for the export of a VM that had none, and can be pinned to 1', async () => {
    const images = `${root}/namespaces/default/images`;
    const metadata = { name: 'former', annotations: { [exportedAnnotation]: 'true' } };
    const spec = { ...vm, source: { file: 'old', member: 'n1' } };
    await send('POST', images, { apiVersion, kind: 'Image', metadata, spec });
    assert.equal(await apply('old', { ...vm, image: 'former' }), undefined);
    assert.equal(await create('pinned', { ...vm, hardwareVersion: 1 }), 1);
  });

  it('is 2 for a new or adopted VM, and a container has none', async () => {
    assert.equal(await create('new', vm), 2);
    assert.equal(await create('adopted', { ...vm, from: { kind: 'Adoption', name: 'lxd' } }), 2);
    assert.equal(await create('box', { image: 'busybox' }), undefined);
    await assert.rejects(patch('box', { hardwareVersion: 2 }), /only a virtual machine/);
    await assert.rejects(patch('new', { hardwareVersion: 3 }), /hardwareVersion/);
  });

  it('is set together with the guest OS that the image declares', async () => {
    const images = `${root}/namespaces/default/images`;
    const spec = { ...vm, source: { file: 'win', member: 'n1' } };
    await send('POST', images, { apiVersion, kind: 'Image', metadata: { name: 'win' }, spec });
    await send('PATCH', `${images}/win/status`, { status: { properties: { os: 'Windows 11' } } });
    const createWith = async (name: string, more: object) =>
      valueAt(await send('POST', instances, build(name, { ...vm, image: 'win', ...more })), [
        'spec',
        'guestOS',
      ]);
    assert.equal(await createWith('windows', {}), 'Windows');
    assert.equal(await createWith('overridden', { guestOS: 'Other' }), 'Other');
    assert.equal(await createWith('earlier', { hardwareVersion: 1 }), undefined);
  });

  it('survives updates that omit it', async () => {
    assert.equal(await apply('old', { ...vm, image: 'former', description: 'applied again' }), undefined);
    assert.equal(await apply('applied', vm), 2);
    assert.equal(await apply('applied', { ...vm, description: 'applied again' }), 2);
    assert.equal(await patch('new', { hardwareVersion: null }), 2);
    const stored = await send('GET', `${instances}/new`);
    const replaced = { ...build('new', vm), metadata: valueAt(stored, ['metadata']) };
    assert.equal(await versionOf(send('PUT', `${instances}/new`, replaced)), 2);
  });

  for (const [name, version] of [
    ['old', undefined],
    ['new', 2],
  ] as const) {
    it(`is inherited from the ${name} VM by a copy and by a rename`, async () => {
      const snapshot = { metadata: { name: `${name}.s` }, spec: { of: { kind: 'Instance', name } } };
      await send('POST', `${root}/namespaces/default/snapshots`, {
        apiVersion,
        kind: 'Snapshot',
        ...snapshot,
      });
      assert.equal(
        await create(`${name}-copy`, { ...vm, from: { kind: 'Snapshot', name: `${name}.s` } }),
        version,
      );
      assert.equal(await create(`${name}-renamed`, { ...vm, renamedFrom: name }), version);
    });
  }

  it('stays 1 for an old VM that is imported, transferred or adopted as a stray', async () => {
    assert.equal(await create('imported', specForImport(vm, 'disk')), 1);
    assert.equal(await create('sent', { ...vm, from: { kind: 'Transfer', name: 't' } }), undefined);
    const metadata = { name: 'stray', uid: randomUUID(), annotations: { [restoreAnnotation]: 'true' } };
    const stray = { ...build('stray', vm), metadata, status: { member: 'n1' } };
    assert.equal(await versionOf(send('POST', instances, stray)), undefined);
  });

  it('stays 1 for an export that the CLI of an earlier release imports', async () => {
    const metadata = { name: 'import-1', annotations: { [exportedAnnotation]: 'true' } };
    const spec = { ...vm, source: { file: 'import-1', member: 'n1' } };
    await send('POST', `${root}/namespaces/default/images`, { apiVersion, kind: 'Image', metadata, spec });
    assert.equal(await create('by-old-cli', { ...vm, image: 'import-1' }), undefined);
  });

  it('can be raised and lowered explicitly', async () => {
    assert.equal(await patch('pinned', { hardwareVersion: 2 }), 2);
    assert.equal(await patch('pinned', { hardwareVersion: 1 }), 1);
  });
});
