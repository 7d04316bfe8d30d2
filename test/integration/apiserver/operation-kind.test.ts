import assert from 'node:assert/strict';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const base = `/apis/${apiVersion}/namespaces/default`;
const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const merge = { 'content-type': 'application/merge-patch+json' };
const web = { kind: 'Instance', name: 'web' };
const data = { kind: 'StorageVolume', name: 'data' };

describe('apiserver: the kind Operation', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let diskID: string;
  const create = (spec: object, headers = {}, more = {}) =>
    admin.send(
      'POST',
      `${base}/operations`,
      {
        apiVersion,
        kind: 'Operation',
        metadata: { generateName: 'op-' },
        spec: { of: web, ...spec },
        ...more,
      },
      headers,
    );

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    for (const name of ['db', 'web']) {
      const { body } = await admin.send('POST', `${base}/instances`, {
        apiVersion,
        kind: 'Instance',
        metadata: { name },
        spec: { image: 'i' },
      });
      diskID = `${body.metadata.uid.slice(0, 8)}-0`;
    }
    await admin.send('POST', `${base}/storagevolumes`, {
      apiVersion,
      kind: data.kind,
      metadata: { name: data.name },
      spec: { pool: 'local' },
    });
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const refusals = [
    [{ action: 'Restore', snapshot: 'web.a' }, /spec\.diskID: Required/],
    [{ action: 'Rebuild', diskID: 'other-0' }, /spec\.diskID: .*would erase newer data/],
    [{ action: 'Restart', snapshot: 'web.a' }, /spec\.snapshot: .*Restart does not use it/],
    [{ action: 'Rename' }, /spec\.to: Required/],
    [{ action: 'Move' }, /spec\.pool: Required/],
    [{ action: 'Copy' }, /spec\.to: Required/],
    [{ action: 'Copy', to: { name: 'b', replace: true } }, /spec\.to\.replace: .*Copy does not use it/],
    [{ action: 'Restart', of: data }, /volumes support only Restore, Copy, RestoreBackup and RestoreTrash/],
    [{ action: 'Restart', of: { ...web, name: 'gone' } }, /instance \\"gone\\" not found/],
  ] as const;
  for (const [spec, message] of refusals) {
    it(`refuses ${JSON.stringify(spec)}`, async () => {
      const { code, text } = await create(spec);
      assert.equal(code, 422, text);
      assert.match(text, message);
    });
  }

  it('is immutable, except that it can be cancelled once', async () => {
    const { name } = (await create({ action: 'Restart' })).body.metadata;
    const codes = [];
    for (const spec of [
      { force: true },
      { action: 'ForceStop' },
      { ttlSecondsAfterFinished: 5 },
      { cancel: true },
      { cancel: null },
    ])
      codes.push((await admin.send('PATCH', `${base}/operations/${name}`, { spec }, merge)).code);
    assert.deepEqual(codes, [422, 422, 200, 200, 422]);
  });

  it('allows a user only what the user may do to the instance, and records who asked', async () => {
    const group = 'ops';
    const rules = [
      { apiGroups: ['muster.dev'], resources: ['operations'], verbs: ['*'] },
      { apiGroups: ['muster.dev'], resources: ['instances/state'], resourceNames: ['web'], verbs: ['patch'] },
    ];
    await admin.send('POST', `${rbac}/roles`, { metadata: { name: 'ops' }, rules });
    await admin.send('POST', `${rbac}/rolebindings`, {
      metadata: { name: 'ops' },
      subjects: [{ kind: 'Group', name: group }],
      roleRef: { kind: 'Role', name: 'ops' },
    });
    const as = { 'impersonate-user': 'zoe', 'impersonate-group': group };
    const forged = { status: { requester: { name: 'root', groups: ['system:masters'] } } };
    const allowed = await create({ action: 'Restart' }, as, forged);
    assert.deepEqual((JSON.parse(allowed.text) as Operation).status?.requester, {
      name: 'zoe',
      groups: [group, 'system:authenticated'],
    });
    const status = `${base}/operations/${allowed.body.metadata.name}/status`;
    assert.match(
      (await admin.send('PATCH', status, forged, merge)).text,
      /status\.requester cannot be changed/,
    );
    const others = [
      { action: 'Restart', of: { ...web, name: 'db' } },
      { action: 'Rebuild', diskID },
      { action: 'Restore', snapshot: 'web.a', diskID },
      { action: 'Copy', to: { name: 'b' } },
      { action: 'Publish', to: { name: 'b' } },
      { action: 'Rename', to: { name: 'b' } },
      { action: 'Move', pool: 'fast' },
    ];
    for (const spec of others) {
      assert.equal((await create(spec, as)).code, 403, spec.action);
      const path = `${base}/operations/${(await create(spec)).body.metadata.name}`;
      assert.equal(
        (await admin.send('PATCH', path, { spec: { cancel: true } }, { ...merge, ...as })).code,
        403,
      );
      assert.equal((await admin.send('DELETE', path, undefined, as)).code, 403);
    }
    assert.equal(
      (await create({ action: 'Restart' }, as, { spec: { of: web, action: 'ForceStop' } })).code,
      201,
    );
    assert.equal(
      (
        await admin.send('PATCH', `${base}/operations/${allowed.body.metadata.name}/status`, forged, {
          ...merge,
          ...as,
        })
      ).code,
      403,
    );
  });
});
