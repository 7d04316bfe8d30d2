import assert from 'node:assert/strict';
import { namespaces } from '../../../src/api/builtin.ts';
import { buildCapture, isTemporarySnapshot } from '../../../src/api/capture/build-capture.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import { failoverTargetAnnotation } from '../../../src/api/link/failover.ts';
import {
  readReplicaState,
  replicaClusterAnnotation,
  replicaModeLabel,
  replicatedAtAnnotation,
  standbySinceAnnotation,
  transferLabel,
} from '../../../src/api/link/replica.ts';
import { standbyLabel } from '../../../src/api/storage/snapshot-names.ts';
import { TransferEndpoint } from '../../../src/controllers/transfer/transfer-endpoint.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { createTenant, type Tenant } from '../../support/apiserver/tenant.ts';
import { neverAborted } from '../../support/build-objects.ts';

const rbac = '/apis/rbac.authorization.k8s.io/v1';
const root = '/apis/muster.dev/v1alpha1/namespaces/shop';
const of = { kind: 'Instance', name: 'web' };
const kinds: Readonly<Record<string, string>> = {
  instances: 'Instance',
  replicators: 'Replicator',
  snapshots: 'Snapshot',
  transfers: 'Transfer',
};

describe('apiserver: who may use a cluster link, and what a standby namespace accepts', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let tenant: Tenant;
  const asLink = (link: string) => ({ 'impersonate-user': `system:link:${link}` });

  async function create(
    client: TestClient,
    plural: string,
    name: string,
    spec: object,
    { annotations = {}, headers = {} } = {},
  ) {
    const object = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: kinds[plural],
      metadata: { name, annotations },
      spec,
    };
    const { code, text } = await client.send('POST', `${root}/${plural}`, object, headers);
    return `${code} ${text}`;
  }
  async function patch(path: string, body: object, headers = {}) {
    const { code, text } = await admin.send('PATCH', path, body, {
      'content-type': 'application/merge-patch+json',
      ...headers,
    });
    return `${code} ${text}`;
  }
  const bind = (path: string, user: string, role: string) =>
    admin.send('POST', `${rbac}/${path}`, {
      metadata: { name: `${role}-${user}` },
      subjects: [{ kind: 'User', name: user }],
      roleRef: { kind: 'ClusterRole', name: role },
    });
  const setMode = (mode: string, annotations = {}) =>
    patch('/api/v1/namespaces/shop', { metadata: { labels: { [replicaModeLabel]: mode }, annotations } });
  async function read<T>(ask: (api: ReturnType<typeof createClusterApi>) => Promise<T>): Promise<T> {
    const api = createClusterApi({ server: server.url, ...server.adminTls });
    return ask(api).finally(() => api.close());
  }
  const readSince = async () =>
    readReplicaState(await read((api) => api.get(namespaces, { name: 'shop' }, neverAborted))).since;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    tenant = await createTenant({ ...server, namespace: 'shop' });
    for (const link of ['paris', 'rome'])
      await bind('namespaces/shop/rolebindings', `system:link:${link}`, 'muster:link-peer');
  });
  after(async () => {
    await Promise.all([tenant.close(), admin.close()]);
    await server.close();
  });

  it("accepts a live move request only from a link with spec.liveMoves, and only for that link's cluster", async () => {
    const spec = { image: 'a', hold: 'x', live: { step: 'Receive', cluster: 'rome' } };
    const ask = (headers = {}) => create(admin, 'instances', 'live', spec, { headers });
    const link = { apiVersion: 'muster.dev/v1alpha1', kind: 'ClusterLink', metadata: { name: 'paris' } };
    assert.match(await ask(asLink('paris')), /^403 .*requires spec.liveMoves in the ClusterLink paris/);
    await admin.send('POST', '/apis/muster.dev/v1alpha1/clusterlinks', {
      ...link,
      spec: { liveMoves: true },
    });
    assert.match(await ask(), /^403 .*by a Transfer/);
    assert.match(await ask(asLink('paris')), /^201 .*"cluster":"paris"/);
  });

  it('refuses to start a live move with the request of an earlier one', async () => {
    const hold = (run: string | null, headers = {}) =>
      patch(`${root}/instances/live`, { spec: { hold: run } }, headers);
    assert.match(await hold(null, asLink('paris')), /^200/);
    await patch('/apis/muster.dev/v1alpha1/clusterlinks/paris', { spec: { liveMoves: false } });
    assert.match(await hold('y', asLink('paris')), /^403 .*requires spec.liveMoves/);
    assert.match(await hold('y'), /^403 .*by a Transfer/);
    await admin.send('DELETE', `${root}/instances/live`);
  });

  const overLink = (link: string, name: string) =>
    Promise.all([
      create(tenant.api, 'transfers', name, { of, from: link }),
      create(tenant.api, 'replicators', name, { cluster: link }),
      create(tenant.api, 'snapshots', name, { of, from: { cluster: link, name: 'x', uid: 'u' } }),
    ]);

  it('lets no tenant use a link, not even with all rights in the namespace', async () => {
    await bind('namespaces/shop/rolebindings', tenant.user, 'cluster-admin');
    for (const answer of await overLink('paris', 'a'))
      assert.match(answer, /^403 .*cannot use resource \\"clusterlinks/);
  });

  it('lets a tenant use the link that was granted, and no other', async () => {
    const rules = [
      { verbs: ['use'], apiGroups: ['muster.dev'], resources: ['clusterlinks'], resourceNames: ['paris'] },
    ];
    await admin.send('POST', `${rbac}/clusterroles`, { metadata: { name: 'paris' }, rules });
    await bind('clusterrolebindings', tenant.user, 'paris');
    for (const answer of await overLink('paris', 'b')) assert.match(answer, /^201/);
    for (const answer of await overLink('rome', 'c')) assert.match(answer, /^403/);
  });

  it('lets no tenant allow another cluster to fence this one', async () => {
    const write = async (mode: string | null, heir: string | null) => {
      const metadata = {
        labels: { [replicaModeLabel]: mode },
        annotations: { [failoverTargetAnnotation]: heir },
      };
      const type = { 'content-type': 'application/merge-patch+json' };
      return (await tenant.api.send('PATCH', '/api/v1/namespaces/shop', { metadata }, type)).code;
    };
    assert.equal(await write('leader', 'paris'), 403);
    assert.equal(await write(null, 'paris'), 200);
    assert.equal(await write('leader', 'paris'), 403);
    assert.match(await setMode('leader'), /^200/);
    assert.equal(await write('leader', 'paris'), 200);
    assert.equal(await write('leader', 'rome'), 403);
    assert.equal(await write(null, null), 200);
  });

  it('accepts one Replicator per link, with a valid schedule and keys', async () => {
    assert.match(
      await create(admin, 'replicators', 'd', { cluster: 'paris' }),
      /^422 .*replicator b .* already uses that link/,
    );
    assert.match(
      await create(admin, 'replicators', 'd', { cluster: 'rome', schedule: 'often' }),
      /^422 .*not a schedule/,
    );
    assert.match(await create(admin, 'replicators', 'd', { cluster: 'rome', config: { other: '' } }), /^422/);
    assert.match(await create(admin, 'replicators', 'd', {}), /^422/);
  });

  it('does not let a linked cluster reach a third cluster', async () => {
    const headers = asLink('paris');
    assert.match(await create(admin, 'transfers', 'e', { of, to: 'rome' }, { headers }), /^403/);
    assert.match(
      await create(
        admin,
        'snapshots',
        'e',
        { of, from: { cluster: 'rome', name: 'x', uid: 'u' } },
        { headers },
      ),
      /^201/,
    );
    const found = await read((api) => api.get(snapshots, { namespace: 'shop', name: 'e' }, neverAborted));
    assert.equal(found?.spec.from?.cluster, 'paris');
  });

  const own = 'web.transfer-0123456789ab';
  const takeAs = async (link: string, spec: object, metadata: object = {}) => {
    const snapshot = {
      apiVersion: snapshots.apiVersion,
      kind: snapshots.kind,
      spec: { of, ...spec },
      metadata: { name: own, labels: { [transferLabel]: '0123456789ab' }, ...metadata },
    };
    return (await admin.send('POST', `${root}/snapshots`, snapshot, asLink(link))).code;
  };

  it('lets a fetch-only cluster neither send a disk nor disguise its snapshot', async () => {
    for (const link of ['oslo', 'bern'])
      await bind('namespaces/shop/rolebindings', `system:link:${link}`, 'muster:link-source');
    const tries: readonly (readonly [object, object?])[] = [
      [{ from: { name: 'x', uid: 'u' } }],
      // Two objects for one snapshot on the disk: it would go with either.
      [{ renamedFrom: { name: 'web.before', uid: 'u', takenAt: '2027-01-01T00:00:00Z' } }],
      [{ image: 'busybox' }],
      [{}, { name: 'web.overwritten-0123456789ab' }],
      [{}, { labels: { [transferLabel]: 'run', [standbyLabel]: 'web' } }],
      [{}, { labels: {} }],
      [{}, { finalizers: ['example.org/ever'] }],
    ];
    for (const one of tries) assert.equal(await takeAs('oslo', ...one), 403, JSON.stringify(one));
  });

  it('lets a cluster that may only fetch delete no snapshot but its own', async () => {
    const remove = async (link: string, name: string) =>
      (await admin.send('DELETE', `${root}/snapshots/${name}`, undefined, asLink(link))).code;
    await patch(`${root}/snapshots/e`, { metadata: { labels: { [transferLabel]: 'run' } } });
    assert.equal(await remove('oslo', 'e'), 403);
    assert.equal(await takeAs('oslo', { expiresAt: '2099-01-01T00:00:00Z' }), 201);
    assert.equal(await remove('bern', own), 403);
    assert.equal(await remove('oslo', own), 200);
    assert.equal(await remove('paris', 'e'), 200);
  });

  it('takes the snapshot of a Transfer for a cluster that may only fetch, and marks it as temporary', async () => {
    await create(admin, 'instances', 'pulled', { image: 'busybox' });
    const user = { name: 'system:link:oslo', groups: [] };
    const connectInside = () => server.server.connectInside(user);
    using api = createClusterApi({ server: server.url, ...server.adminTls, connectInside });
    const source = new TransferEndpoint({ own: api, linked: () => api }, 'home', 'shop', neverAborted);
    const pass = {
      purpose: 'transfer',
      id: '0123456789ab',
      owner: 'run',
      namespace: 'shop',
      nowMs: Date.now(),
    } as const;
    const taken = await source.create(snapshots, buildCapture(pass, { kind: 'Instance', name: 'pulled' }));
    assert(isTemporarySnapshot(taken.metadata));
  });

  it('records the time of each demotion, which no client can set', async () => {
    assert.match(await setMode('spare'), /^422/);
    await setMode('standby', { [replicaClusterAnnotation]: 'paris' });
    const first = await readSince();
    await setMode('standby', { [standbySinceAnnotation]: 'forged' });
    assert.equal(await readSince(), first);
    await setMode('leader');
    await setMode('standby');
    assert(![first, undefined].includes(await readSince()));
  });

  it('accepts new instances only as replicas from its link, starts none, and accepts none after a promotion', async () => {
    const annotations = { [standbySinceAnnotation]: await readSince() };
    const spec = { image: 'busybox', running: false };
    assert.match(await create(admin, 'instances', 'web', spec, { annotations }), /^403 .*is a standby/);
    assert.match(
      await create(admin, 'instances', 'web', spec, { headers: asLink('paris') }),
      /^403 .*is a standby/,
    );
    assert.match(
      await create(admin, 'instances', 'web', spec, { annotations, headers: asLink('rome') }),
      /^403 .*only from the link/,
    );
    assert.match(
      await create(admin, 'instances', 'web', spec, { annotations, headers: asLink('paris') }),
      /^201/,
    );
    assert.match(
      await patch(`${root}/instances/web`, { spec: { running: true } }),
      /^403 .*so its instances cannot start/,
    );
    assert.match(await patch(`${root}/instances/web`, { spec: { description: 'edited' } }), /^200/);
    const replicate = (at: string) =>
      patch(
        `${root}/instances/web`,
        { metadata: { annotations: { [replicatedAtAnnotation]: at } }, spec: { restore: { snapshot: at } } },
        asLink('paris'),
      );
    assert.match(await replicate('1'), /^200/);
    await setMode('leader');
    assert.match(await replicate('2'), /^403 .*promoted, and no longer accepts this replica/);
    await setMode('standby');
    assert.match(await replicate('3'), /^403 .*promoted, and no longer accepts this replica/);
  });
});
