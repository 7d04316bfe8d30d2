import assert from 'node:assert/strict';
import { nameHostRecord, renameAnnotation } from '../../../src/api/names.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const rbac = 'rbac.authorization.k8s.io';

describe('apiserver: the permission to update a Member', () => {
  let server: TestApiServer;
  let admin: TestClient;

  async function change(patch: object, as: Readonly<Record<string, string>> = {}): Promise<string> {
    const headers = { 'content-type': 'application/merge-patch+json', ...as };
    const { code, text } = await admin.send('PATCH', `/apis/${apiVersion}/members/h1`, patch, headers);
    return `${code} ${text}`;
  }
  async function create(path: string, object: object): Promise<void> {
    const { code, text } = await admin.send('POST', path, object);
    assert.equal(code, 201, text);
  }

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    await create(`/apis/${apiVersion}/members`, {
      apiVersion,
      kind: 'Member',
      metadata: { name: 'h1' },
      spec: { address: '192.0.2.1:8443' },
    });
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  it("does not allow updating the member's host", async () => {
    const named = { apiVersion: `${rbac}/v1`, metadata: { name: 'evacuating' } };
    await create(`/apis/${rbac}/v1/clusterroles`, {
      ...named,
      kind: 'ClusterRole',
      rules: [{ apiGroups: ['muster.dev'], resources: ['members'], verbs: ['patch'] }],
    });
    await create(`/apis/${rbac}/v1/clusterrolebindings`, {
      ...named,
      kind: 'ClusterRoleBinding',
      subjects: [{ apiGroup: rbac, kind: 'User', name: 'ada' }],
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'evacuating' },
    });
    const ada = { 'impersonate-user': 'ada' };
    assert.match(await change({ spec: { description: 'hers' } }, ada), /^200/);
    assert.match(await change({ spec: { update: 'now' } }, ada), /^403 .*clusters/);
    assert.match(await change({ spec: { update: 'now' } }), /^200/);
  });

  it('does not allow removing the member', async () => {
    const spec = { evacuated: true, evacuation: { remove: true } };
    assert.match(await change({ spec }, { 'impersonate-user': 'ada' }), /^403 .*cannot delete .*members/);
    assert.match(await change({ spec }), /^200/);
  });

  it('does not allow renaming a host that "muster host create" has created', async () => {
    const metadata = nameHostRecord('h1');
    await admin.send('POST', '/api/v1/namespaces', {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: metadata.namespace },
    });
    await create(`/api/v1/namespaces/${metadata.namespace}/configmaps`, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
    });
    assert.match(
      await change({ metadata: { annotations: { [renameAnnotation]: 'h2' } } }),
      /^403 .*which tracks it by this name/,
    );
  });
});
