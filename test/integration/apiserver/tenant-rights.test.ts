import assert from 'node:assert/strict';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { type Tenant, createTenant } from '../../support/apiserver/tenant.ts';
import { eventually } from '../../support/eventually.ts';

const group = 'rbac.authorization.k8s.io';
const rbac = `/apis/${group}/v1`;
const secretsEverywhere = [{ verbs: ['get', 'list'], apiGroups: [''], resources: ['secrets'] }];
const harmless = [{ verbs: ['get'], apiGroups: [''], resources: ['configmaps'] }];

describe('a tenant who attempts privilege escalation', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let mallory: Tenant;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    mallory = await createTenant({ ...server, namespace: 'mallory' });
  });
  after(async () => {
    await Promise.all([mallory.close(), admin.close()]);
    await server.close();
  });

  function bind(name: string, role: string, kind = 'ClusterRole'): Promise<{ code: number; text: string }> {
    return mallory.api.send('POST', mallory.path('rolebindings', group), {
      metadata: { name },
      subjects: [{ kind: 'User', name: mallory.user }],
      roleRef: { kind, name: role },
    });
  }

  it('cannot bind a role that does not exist yet', async () => {
    const answers = [await bind('later', 'not-yet'), await bind('later', 'not-yet', 'Role')];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [404, 404],
    );
    assert.match(answers[0]?.text ?? '', /requires permission to \\"bind\\" it/);
  });

  it('binds a role that is not there yet once it may "bind" it', async () => {
    await admin.send('POST', `${rbac}/clusterroles`, {
      metadata: { name: 'binder' },
      rules: [
        { verbs: ['bind'], apiGroups: [group], resources: ['clusterroles'], resourceNames: ['planned'] },
      ],
    });
    await admin.send('POST', `${rbac}/namespaces/mallory/rolebindings`, {
      metadata: { name: 'binder' },
      subjects: [{ kind: 'User', name: mallory.user }],
      roleRef: { kind: 'ClusterRole', name: 'binder' },
    });
    assert.deepEqual(
      [(await bind('planned', 'planned')).code, (await bind('other', 'other')).code],
      [201, 404],
    );
  });

  it('gains nothing from a role that grows while the binding is being written', async () => {
    await admin.send('POST', `${rbac}/clusterroles`, { metadata: { name: 'growing' }, rules: harmless });
    const { store } = server;
    const commit = store.commit.bind(store);
    let isFirst = true;
    store.commit = async (transaction) => {
      if (isFirst) {
        isFirst = false;
        const everything = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }];
        await admin.send('PUT', `${rbac}/clusterroles/growing`, {
          metadata: { name: 'growing' },
          rules: everything,
        });
      }
      return commit(transaction);
    };
    try {
      const { code, text } = await bind('growing', 'growing');
      assert.equal(code, 403, text);
    } finally {
      store.commit = commit;
    }
  });

  it('cannot escalate its permissions by writing roles and bindings', async () => {
    const roles = mallory.path('roles', group);
    const bindings = mallory.path('rolebindings', group);
    const role = { apiVersion: `${group}/v1`, kind: 'Role', metadata: { name: 'mine' }, rules: harmless };
    assert.equal((await mallory.api.send('POST', roles, role)).code, 201);
    const wider = { ...role, rules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] };
    const clusterWide = { metadata: { name: 'up' }, roleRef: { kind: 'ClusterRole', name: 'admin' } };
    const json = { 'content-type': 'application/json-patch+json' };
    const merge = { 'content-type': 'application/merge-patch+json' };
    const strategic = { 'content-type': 'application/strategic-merge-patch+json' };
    const apply = { 'content-type': 'application/apply-patch+yaml' };
    const put = [{ op: 'replace', path: '/rules', value: wider.rules }];
    const toRoot = { ...clusterWide, roleRef: { kind: 'ClusterRole', name: 'cluster-admin' } };
    const attempts: readonly Parameters<TestClient['send']>[] = [
      ['PUT', `${roles}/mine`, wider],
      ['PUT', `${roles}/new`, { ...wider, metadata: { name: 'new' } }],
      ['PATCH', `${roles}/mine`, put, json],
      ['PATCH', `${roles}/mine`, { rules: wider.rules }, merge],
      ['PATCH', `${roles}/mine`, { rules: wider.rules }, strategic],
      ['PATCH', `${roles}/mine?fieldManager=m&force=true`, wider, apply],
      ['PATCH', `${roles}/new?fieldManager=m`, { ...wider, metadata: { name: 'new' } }, apply],
      ['POST', bindings, toRoot],
      ['PUT', `${bindings}/up`, toRoot],
      [
        'PATCH',
        `${bindings}/up?fieldManager=m`,
        { ...toRoot, apiVersion: `${group}/v1`, kind: 'RoleBinding' },
        apply,
      ],
      ['POST', `${rbac}/clusterrolebindings`, clusterWide],
      ['POST', `${rbac}/clusterroles`, { metadata: { name: 'up' }, rules: harmless }],
      [
        'GET',
        '/api/v1/secrets',
        undefined,
        { 'impersonate-user': 'admin', 'impersonate-group': 'system:masters' },
      ],
      ['GET', '/api/v1/secrets', undefined, { 'impersonate-user': 'system:serviceaccount:default:default' }],
      ['POST', '/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} }],
      ['POST', '/apis/muster.dev/v1alpha1/identities', { metadata: { name: 'x' }, spec: {} }],
      ['POST', '/apis/muster.dev/v1alpha1/identities/mallory-admin/certificate', { spec: {} }],
      ['PATCH', '/api/v1/namespaces/mallory', { metadata: { labels: { a: 'b' } } }, merge],
      ['DELETE', '/api/v1/namespaces/mallory'],
    ];
    for (const attempt of attempts) {
      const { code, text } = await mallory.api.send(...attempt);
      assert.equal(code, 403, `${attempt[0]} ${attempt[1]}: ${code} ${text}`);
    }
  });

  describe('a tenant with all permissions in its namespace', () => {
    const merge = { 'content-type': 'application/merge-patch+json' };
    const image = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Image',
      metadata: { name: 'theirs' },
      spec: { source: { file: 'a.tar', member: 'n1' } },
    };
    const place = (): string => `${mallory.path('images')}/theirs`;
    const finalizers = ['muster.dev/in-use'];

    before(async () => {
      const path = `${rbac}/namespaces/mallory`;
      const rules = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }];
      await admin.send('POST', `${path}/roles`, { metadata: { name: 'everything' }, rules });
      await admin.send('POST', `${path}/rolebindings`, {
        metadata: { name: 'everything' },
        subjects: [{ kind: 'User', name: mallory.user }],
        roleRef: { kind: 'Role', name: 'everything' },
      });
      assert.equal((await mallory.api.send('POST', mallory.path('images'), image)).code, 201);
      await admin.send('PATCH', place(), { metadata: { finalizers } }, merge);
    });

    it("cannot write the status that hosts report, such as an image's digest", async () => {
      const status = { status: { digest: `sha256:${'0'.repeat(64)}` } };
      const { code, text } = await mallory.api.send('PATCH', `${place()}/status`, status, merge);
      assert.equal(code, 403, text);
    });

    it('keeps the finalizers when it replaces an object', async () => {
      const { resourceVersion } = (await mallory.api.send('GET', place())).body.metadata;
      const replacement = { ...image, metadata: { ...image.metadata, resourceVersion } };
      const { code, body, text } = await mallory.api.send('PUT', place(), replacement);
      assert.equal(code, 200, text);
      assert.deepEqual((body.metadata as { readonly finalizers?: unknown }).finalizers, finalizers);
    });

    it("cannot remove a host's finalizer, unlike a user who may write every status", async () => {
      await mallory.api.send('DELETE', place());
      const free = { metadata: { finalizers: null } };
      const refused = await mallory.api.send('PATCH', place(), free, merge);
      assert.equal(refused.code, 403, refused.text);
      assert.equal((await admin.send('PATCH', place(), free, merge)).code, 200);
      assert.equal((await admin.send('GET', place())).code, 404);
    });
  });

  it('cannot grant permissions that have just been revoked', async () => {
    const other = await createTenant({ ...server, namespace: 'fired' });
    const path = `${rbac}/namespaces/fired/rolebindings`;
    const { store } = server;
    const barrier = store.readBarrier.bind(store);
    // As on a member that hears of the deletion with the read barrier and not before.
    store.readBarrier = async () => {
      store.readBarrier = barrier;
      assert.equal((await admin.send('DELETE', `${path}/${other.user}`)).code, 200);
    };
    const { code } = await other.api.send('POST', path, {
      metadata: { name: 'friend' },
      subjects: [{ kind: 'User', name: 'friend' }],
      roleRef: { kind: 'ClusterRole', name: 'admin' },
    });
    await other.close();
    assert.equal(code, 403);
  });

  it('cannot list secrets of others, whatever it selects', async () => {
    await admin.send('POST', `${rbac}/clusterroles`, {
      metadata: { name: 'reader' },
      rules: secretsEverywhere,
    });
    const paths = [
      '/api/v1/secrets',
      '/api/v1/secrets?fieldSelector=metadata.namespace%3Dmallory',
      '/api/v1/secrets?watch=1&fieldSelector=metadata.namespace%3Dmallory',
      '/api/v1/watch/secrets',
      '/api/v1/namespaces/default/secrets?fieldSelector=metadata.name%3Da',
    ];
    for (const path of paths) assert.equal((await mallory.api.send('GET', path)).code, 403, path);
  });

  it('lists no more than the names that it may read, however they are selected', async () => {
    await admin.send('POST', `${rbac}/namespaces/default/roles`, {
      metadata: { name: 'one-secret' },
      rules: [{ verbs: ['list'], apiGroups: [''], resources: ['secrets'], resourceNames: ['open'] }],
    });
    await admin.send('POST', `${rbac}/namespaces/default/rolebindings`, {
      metadata: { name: 'one-secret' },
      subjects: [{ kind: 'User', name: mallory.user }],
      roleRef: { kind: 'Role', name: 'one-secret' },
    });
    const codes: number[] = [];
    for (const selector of [
      'metadata.name=open',
      'type!=x\\,metadata.name\\=open',
      'type!=x\\,metadata.name=open',
    ]) {
      const query = new URLSearchParams({ fieldSelector: selector });
      codes.push(
        (await mallory.api.send('GET', `/api/v1/namespaces/default/secrets?${query.toString()}`)).code,
      );
    }
    assert.deepEqual(codes, [200, 403, 403]);
  });

  it("cannot block the deletion of another's object through an owner reference", async () => {
    const victim = await createTenant({ ...server, namespace: 'victim' });
    const path = victim.path('configmaps', '');
    const { body } = await victim.api.send('POST', path, { metadata: { name: 'mine' } });
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'mine', uid: body.metadata.uid };
    const leech = (ownerReferences: readonly object[]) =>
      mallory.api.send('POST', mallory.path('configmaps', ''), {
        metadata: { name: 'leech', finalizers: ['mallory.example/never'], ownerReferences },
      });
    assert.equal((await leech([{ ...owner, blockOwnerDeletion: true }])).code, 201);
    await victim.api.send('DELETE', `${path}/mine?propagationPolicy=Foreground`);
    await eventually('deletion that waits for nobody else', 10_000, async () => {
      assert.equal((await victim.api.send('GET', `${path}/mine`)).code, 404);
    });
    const space = await admin.send('GET', '/api/v1/namespaces/victim');
    const wide = { apiVersion: 'v1', kind: 'Namespace', name: 'victim', uid: space.body.metadata.uid };
    await victim.close();
    const { code, text } = await leech([{ ...wide, blockOwnerDeletion: true }]);
    assert.equal(code, 403, text);
    assert.match(text, /require permission to update namespaces\/finalizers/);
  });
});
