import assert from 'node:assert/strict';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { skipTrashAnnotation } from '../../../src/api/storage/trash.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}`;
const of = { kind: 'Instance', name: 'web' };

describe('apiserver: what members of an earlier release would ignore', () => {
  let server: TestApiServer;
  let admin: TestClient;

  async function send(method: 'PATCH' | 'POST', path: string, body: object): Promise<string> {
    const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
    const { code, text } = await admin.send(method, path, body, headers);
    return `${code} ${text}`;
  }
  const create = (kind: string, name: string, spec: object) =>
    send('POST', `${root}/namespaces/default/${kind.toLowerCase()}s`, {
      apiVersion,
      kind,
      spec,
      metadata: { name },
    });
  const changeWeb = (spec: object) => send('PATCH', `${root}/namespaces/default/instances/web`, { spec });
  async function setLevel(featureLevel: number): Promise<void> {
    assert.match(
      await send('PATCH', `${root}/clusters/cluster/status`, { status: { featureLevel } }),
      /^200/,
    );
  }

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    const metadata = { name: 'cluster' };
    await send('POST', `${root}/clusters`, { apiVersion, kind: 'Cluster', metadata, spec: {} });
    await setLevel(5);
    assert.match(await create('Instance', 'web', { image: 'busybox' }), /^201/);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const patchCluster = (spec: object) => send('PATCH', `${root}/clusters/cluster`, { spec });
  const annotations = { [skipTrashAnnotation]: 'true' };
  for (const [what, level, write] of [
    ['spec.withVolumes', 6, () => create('Snapshot', 'web.all', { of, withVolumes: true })],
    ['spec.expiresAt', 7, () => changeWeb({ expiresAt: '2100-01-01T00:00:00Z' })],
    ['spec.maxLifetimeSeconds', 7, () => create('Restriction', 'default', { maxLifetimeSeconds: 3_600 })],
    [
      `metadata.annotations.${skipTrashAnnotation}`,
      7,
      () => send('POST', '/api/v1/namespaces', { metadata: { name: 'shop', annotations } }),
    ],
  ] as const) {
    it(`refuses ${what} until the upgrade to feature level ${level} is finished`, async () => {
      await setLevel(level - 1);
      assert.match(
        await write(),
        new RegExp(`^403 .*${what} needs feature level ${level}.*upgrade all members`),
      );
      await setLevel(level);
      assert.match(await write(), /^20[01]/);
    });
  }

  it('refuses to finish an upgrade that has not begun, or to exclude an unknown member from it', async () => {
    await setLevel(5);
    const finish = (wanted: object) => patchCluster({ upgradeHold: { finish: wanted } });
    assert.match(await finish({ level: 6 }), /^422 .*no member supports level 6/);
    await send('PATCH', `${root}/clusters/cluster/status`, { status: { upgradeHold: { level: 6 } } });
    assert.match(await finish({ level: 6, withoutMembers: ['n8'] }), /^422 .*there is no member n8/);
    assert.match(await finish({ level: 6 }), /^200/);
  });

  it('lets existing objects stay and be deleted', async () => {
    await setLevel(5);
    assert.match(await changeWeb({ description: 'held' }), /^200/);
    assert.match(await changeWeb({ expiresAt: null }), /^200/);
  });
});
