import assert from 'node:assert/strict';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const root = '/apis/muster.dev/v1alpha1';
const head = { apiVersion: 'muster.dev/v1alpha1' };

describe('apiserver: instances that are protected from deletion', () => {
  let server: TestApiServer;
  let admin: TestClient;
  const send = async (
    method: Parameters<TestClient['send']>[0],
    path: string,
    body?: object,
    want = 200,
  ): Promise<string> => {
    const type = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
    const { code, text } = await admin.send(method, path, body, type);
    assert.equal(code, want, text);
    return text;
  };

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'blue' } };
    await send('POST', '/api/v1/namespaces', namespace, 201);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const inBlue = `${root}/namespaces/blue`;
  const security = { protectedFromDeletion: true };

  it('cannot be deleted by a rename, and a create-only user cannot delete any instance that way', async () => {
    const path = `${root}/namespaces/default/instances`;
    const build = (name: string, spec: object) => ({
      ...head,
      kind: 'Instance',
      metadata: { name },
      spec: { image: 'busybox', ...spec },
    });
    const heir = build('shop', { renamedFrom: 'web' });
    await send('POST', path, build('web', { security }), 201);
    assert.match(await send('POST', path, heir, 403), /a rename would delete instance web/);
    const promise = { status: { renamedTo: { name: 'early', uid: crypto.randomUUID() } } };
    assert.match(
      await send('PATCH', `${path}/web/status`, promise, 403),
      /a rename would delete instance web/,
    );
    await send('POST', path, build('saved', { type: 'virtual-machine', statefulStop: true }), 201);
    assert.match(
      await send('POST', path, build('shop', { type: 'virtual-machine', renamedFrom: 'saved' }), 403),
      /statefulStop/,
    );
    await send('POST', path, build('late', {}), 201);
    assert.match(
      await send('PATCH', `${path}/late`, { spec: heir.spec }, 422),
      /can be set only when the instance is created/,
    );

    const apiGroup = 'rbac.authorization.k8s.io';
    const named = { apiVersion: `${apiGroup}/v1`, metadata: { name: 'maker' } };
    const rules = [{ apiGroups: ['muster.dev'], resources: ['instances'], verbs: ['create'] }];
    const binding = {
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'maker' },
      subjects: [{ apiGroup, kind: 'User', name: 'ann' }],
    };
    await send('POST', `/apis/${apiGroup}/v1/clusterroles`, { ...named, kind: 'ClusterRole', rules }, 201);
    await send(
      'POST',
      `/apis/${apiGroup}/v1/clusterrolebindings`,
      { ...named, kind: 'ClusterRoleBinding', ...binding },
      201,
    );
    const { text } = await admin.send('POST', path, build('shop', { renamedFrom: 'late' }), {
      'impersonate-user': 'ann',
    });
    assert.match(text, /cannot delete resource/);
  });

  const cases = [
    { by: 'itself', spec: { image: 'busybox', security }, field: { security: null } },
    { by: 'a profile', spec: { image: 'busybox', profiles: ['kept'] }, field: { profiles: null } },
  ];
  for (const { by, spec, field } of cases) {
    it(`cannot be deleted, nor can their namespace, when ${by} sets the protection`, async () => {
      const name = `kept-by-${by.replace(' ', '-')}`;
      if (spec.profiles !== undefined) {
        const profile = { ...head, kind: 'Profile', metadata: { name: 'kept' }, spec: { security } };
        await send('POST', `${inBlue}/profiles`, profile, 201);
      }
      await send('POST', `${inBlue}/instances`, { ...head, kind: 'Instance', metadata: { name }, spec }, 201);
      for (const path of [`${inBlue}/instances/${name}`, '/api/v1/namespaces/blue']) {
        const refusal = await send('DELETE', path, undefined, 403);
        assert.match(refusal, new RegExp(`instance blue/${name} is protected from deletion`));
      }
      await send('PATCH', `${inBlue}/instances/${name}`, { spec: field });
      await send('DELETE', `${inBlue}/instances/${name}`);
    });
  }

  it("cannot be taken over through renamedFrom in an InstanceSet's template", async () => {
    const spec = { replicas: 1, template: { spec: { image: 'busybox', renamedFrom: 'web' } } };
    const set = { ...head, kind: 'InstanceSet', metadata: { name: 'thief' }, spec };
    assert.match(await send('POST', `${inBlue}/instancesets`, set, 422), /spec.template.spec.renamedFrom/);
  });
});
