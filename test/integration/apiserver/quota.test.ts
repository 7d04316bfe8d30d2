import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { controllersGroup } from '../../../src/api/names.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { type Tenant, createTenant } from '../../support/apiserver/tenant.ts';
import { createKubectl, type Kubectl } from '../../support/clients/run-kubectl.ts';
import { eventually } from '../../support/eventually.ts';

const rbacGroup = 'rbac.authorization.k8s.io';
const merge = { 'content-type': 'application/merge-patch+json' };

describe('quotas and limit ranges', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let directory: string;
  let kubectl: Kubectl;
  const tenants: Tenant[] = [];

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-quota-'));
    kubectl = createKubectl(directory, server.url, server.adminTls);
  });
  after(async () => {
    for (const tenant of tenants) await tenant.close();
    await admin.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  async function openTenant(namespace: string, hard?: Record<string, string>): Promise<Tenant> {
    const tenant = await createTenant({ ...server, namespace });
    tenants.push(tenant);
    if (hard === undefined) return tenant;
    const quota = { metadata: { name: 'team' }, spec: { hard } };
    const { code, text } = await admin.send('POST', `/api/v1/namespaces/${namespace}/resourcequotas`, quota);
    assert.equal(code, 201, text);
    return tenant;
  }

  async function readUsed(namespace: string): Promise<unknown> {
    const { body } = await admin.send('GET', `/api/v1/namespaces/${namespace}/resourcequotas/team`);
    return (body.status as { used: unknown }).used;
  }

  function createInstance({ api, path }: Tenant, name: string, spec: object = {}) {
    const instance = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata: { name } };
    return api.send('POST', path('instances'), { ...instance, spec: { image: 'busybox', ...spec } });
  }

  function putProfile({ api, path }: Tenant, name: string, resources: object) {
    const profile = { apiVersion: 'muster.dev/v1alpha1', kind: 'Profile', metadata: { name } };
    const body = { ...profile, spec: { resources } };
    return api.send('PATCH', `${path('profiles')}/${name}?fieldManager=t&force=true`, body, {
      'content-type': 'application/apply-patch+yaml',
    });
  }

  it('allow only one rename at a time, and nothing else, to exceed an exhausted quota', async () => {
    const tenant = await openTenant('renaming', {
      'count/instances.muster.dev': '1',
      cpu: '1',
      memory: '1Gi',
    });
    const { api, path } = tenant;
    const resources = { cpus: 1, memory: '1Gi' };
    const rename = (name: string, more = {}) =>
      createInstance(tenant, name, { resources, renamedFrom: 'old', ...more });
    await createInstance(tenant, 'old', { resources });
    assert.equal((await rename('diskless')).code, 403);
    await admin.send('PATCH', `${path('instances')}/old/status`, { status: { imageDigest: 'none' } }, merge);
    assert.equal((await rename('larger', { resources: { ...resources, cpus: 2 } })).code, 403);
    assert.equal((await rename('new')).code, 201);
    assert.equal((await rename('second')).code, 403);
    const kept = await api.send('PATCH', `${path('instances')}/new`, { spec: { renamedFrom: null } }, merge);
    assert.match(kept.text, /exceeded quota: team: spec.renamedFrom cannot be changed/);
  });

  it('cannot be evaded by a transfer into, or a snapshot from, a namespace without rights', async () => {
    const { api, path } = await openTenant('leaving');
    const of = { kind: 'Instance', name: 'web' };
    const create = (kind: string, name: string, spec: object) =>
      api.send('POST', path(`${kind.toLowerCase()}s`), {
        apiVersion: 'muster.dev/v1alpha1',
        kind,
        metadata: { name },
        spec,
      });
    assert.equal(
      (await create('Transfer', 'own', { of, name: 'new', targetNamespace: 'leaving' })).code,
      201,
    );
    assert.equal((await create('Transfer', 'out', { of, targetNamespace: 'default' })).code, 403);
    const from = { namespace: 'default', name: 'secret', uid: 'any' };
    assert.equal((await create('Snapshot', 'in', { of, from })).code, 403);
  });

  it('work with kubectl create, get, describe and explain', async () => {
    await openTenant('shown');
    const run = async (...args: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await kubectl.run([...args, '-n', 'shown']);
      assert.equal(code, 0, stderr);
      return stdout;
    };
    await run('create', 'quota', 'team', '--hard=count/instances.muster.dev=2,secrets=1,cpu=8,memory=4Gi');
    await run('create', 'secret', 'generic', 'one', '--from-literal=a=b');
    assert.match(await run('describe', 'quota', 'team'), /count\/instances\.muster\.dev +0 +2/);
    assert.match(await run('describe', 'quota', 'team'), /secrets +1 +1/);
    assert.match(await run('get', 'quota'), /secrets: 1\/1/);
    assert.match(await run('describe', 'namespace', 'shown'), /Resource Quotas/);
    assert.match(await run('explain', 'resourcequota.spec.hard'), /object-bytes/);
    const refused = await kubectl.run(['create', 'secret', 'generic', 'two', '-n', 'shown']);
    assert.match(
      refused.stderr,
      /secrets "two" is forbidden: exceeded quota: team, requested: secrets=1, used: secrets=1, limited: secrets=1/,
    );
    const range = {
      apiVersion: 'v1',
      kind: 'LimitRange',
      metadata: { name: 'sizes', namespace: 'shown' },
      spec: { limits: [{ type: 'Container', max: { cpu: 4 }, default: { cpu: 1, memory: '256Mi' } }] },
    };
    const applied = await kubectl.run(['apply', '-f', '-'], JSON.stringify(range));
    assert.equal(applied.code, 0, applied.stderr);
    assert.match(await run('describe', 'limitrange', 'sizes'), /Container +memory +- +- +\S+ +256Mi/);
  });

  it('are enforced when many clients create objects concurrently through several members', async () => {
    const tenant = await openTenant('crowd', { 'count/instances.muster.dev': '10' });
    const second = createTestClient(await server.startAnother(), tenant.tls);
    const both = [tenant, { ...tenant, api: second }];
    const answers = await Promise.all(
      Array.from({ length: 40 }, (_, index) => createInstance(both[index % 2] ?? tenant, `i${index}`)),
    );
    await second.close();
    const codes = answers.map(({ code }) => code);
    assert.deepEqual(
      [codes.filter((code) => code === 201).length, new Set(codes)],
      [10, new Set([201, 403])],
    );
    assert.deepEqual(await readUsed('crowd'), { 'count/instances.muster.dev': '10' });
  });

  it('free quota when objects are deleted', async () => {
    const tenant = await openTenant('tidy', { 'count/instances.muster.dev': '1' });
    assert.deepEqual(
      [(await createInstance(tenant, 'a')).code, (await createInstance(tenant, 'b')).code],
      [201, 403],
    );
    await tenant.api.send('DELETE', `${tenant.path('instances')}/a`);
    assert.equal((await createInstance(tenant, 'b')).code, 201);
    await tenant.api.send('DELETE', `${tenant.path('instances')}/b`);
    await eventually('count without the deleted instance', 10_000, async () => {
      assert.deepEqual(await readUsed('tidy'), { 'count/instances.muster.dev': '0' });
    });
  });

  it('count the limits of instances, including those from profiles', async () => {
    const tenant = await openTenant('power', { cpu: '8', memory: '4Gi' });
    const small = { cpus: 2, memory: '1GiB' };
    const unlimited = await createInstance(tenant, 'all', { profiles: [] });
    assert.match(unlimited.body.message, /failed quota: team: must specify cpu,memory for: all/);
    assert.equal((await putProfile(tenant, 'small', small)).code, 201);
    assert.equal((await createInstance(tenant, 'a', { profiles: ['small'] })).code, 201);
    assert.equal(
      (await createInstance(tenant, 'b', { profiles: ['small'], resources: { cpus: 4 } })).code,
      201,
    );
    assert.deepEqual(await readUsed('power'), { cpu: '6', memory: '2Gi' });

    const raised = await tenant.api.send(
      'PATCH',
      `${tenant.path('instances')}/a`,
      { spec: { resources: { cpus: 5 } } },
      merge,
    );
    assert.match(raised.body.message, /requested: cpu=3, used: cpu=6, limited: cpu=8/);
    const byProfile = await putProfile(tenant, 'small', { cpus: 2, memory: '3GiB' });
    assert.match(byProfile.body.message, /requested: memory=4Gi, used: memory=2Gi, limited: memory=4Gi/);
    const taken = await putProfile(tenant, 'small', { cpus: 2 });
    assert.match(taken.body.message, /must specify memory/);
    assert.equal((await putProfile(tenant, 'small', { cpus: 1, memory: '1GiB' })).code, 200);
    assert.deepEqual(await readUsed('power'), { cpu: '5', memory: '2Gi' });
  });

  it('cannot be bypassed by two concurrent changes that each add nothing alone', async () => {
    const tenant = await openTenant('pincer', { cpu: '4' });
    await putProfile(tenant, 'base', { cpus: 2 });
    const own = { profiles: ['base'], resources: { cpus: 2 } };
    assert.equal((await createInstance(tenant, 'a', own)).code, 201);
    const elsewhere = { ...tenant, api: createTestClient(await server.startAnother(), tenant.tls) };
    const { store } = server;
    const commit = store.commit.bind(store);
    store.commit = async (transaction) => {
      store.commit = commit;
      assert.equal((await putProfile(elsewhere, 'base', { cpus: 9 })).code, 200);
      return commit(transaction);
    };
    // With what its profile said when this was asked, the instance would have two still.
    const instance = `${tenant.path('instances')}/a`;
    const { code } = await tenant.api.send('PATCH', instance, { spec: { resources: null } }, merge);
    await elsewhere.api.close();
    assert.deepEqual([code, await readUsed('pincer')], [403, { cpu: '2' }]);
  });

  const root = (size?: string) => ({ root: { type: 'disk', disk: { path: '/', pool: 'local', size } } });
  const create = ({ api, path }: Tenant, kind: string, name: string, spec: object) =>
    api.send('POST', path(`${kind.toLowerCase()}s`), {
      apiVersion: 'muster.dev/v1alpha1',
      kind,
      metadata: { name },
      spec,
    });
  const patch = ({ api, path }: Tenant, plural: string, name: string, spec: object) =>
    api.send('PATCH', `${path(plural)}/${name}`, { spec }, merge);
  async function setStatus({ path }: Tenant, plural: string, name: string, status: object) {
    const asController = { ...merge, 'impersonate-user': 'c', 'impersonate-group': controllersGroup };
    return admin.send('PATCH', `${path(plural)}/${name}/status`, { status }, asController);
  }

  it('count root disks, also those of profiles, and volumes as storage', async () => {
    const tenant = await openTenant('disks', { 'requests.storage': '10Gi' });
    assert.match(
      (await createInstance(tenant, 'a', { profiles: [] })).text,
      /must specify requests.storage for: a: set the size/,
    );
    assert.match(
      (await create(tenant, 'StorageVolume', 'v', { pool: 'local' })).text,
      /must specify requests.storage/,
    );
    await create(tenant, 'Profile', 'small', { devices: root('2GiB') });
    for (const name of ['a', 'b'])
      assert.equal((await createInstance(tenant, name, { profiles: ['small'] })).code, 201);
    assert.equal((await create(tenant, 'StorageVolume', 'v', { pool: 'local', size: '5GiB' })).code, 201);
    assert.deepEqual(await readUsed('disks'), { 'requests.storage': '9Gi' });
    for (const { text } of [
      await patch(tenant, 'profiles', 'small', { devices: root('3GiB') }),
      await patch(tenant, 'instances', 'a', { devices: root('4GiB') }),
      await patch(tenant, 'storagevolumes', 'v', { size: '7GiB' }),
      await create(tenant, 'StorageVolume', 'w', { pool: 'local', size: '2GiB' }),
    ])
      assert.match(text, /over by: requests.storage=1Gi/);
    assert.match((await patch(tenant, 'storagevolumes', 'v', { size: null })).text, /must specify/);
  });

  it('free no storage quota when the size of an existing disk is reduced', async () => {
    const tenant = await openTenant('shrink', { 'requests.storage': '10Gi' });
    await create(tenant, 'Profile', 'large', { devices: root('5GiB') });
    await createInstance(tenant, 'a', { profiles: ['large'] });
    await create(tenant, 'StorageVolume', 'v', { pool: 'local', size: '5GiB' });
    assert.equal((await patch(tenant, 'storagevolumes', 'v', { size: '4GiB' })).code, 200);
    assert.equal((await patch(tenant, 'profiles', 'large', { devices: root('4GiB') })).code, 200);
    await setStatus(tenant, 'instances', 'a', { member: 'n1' });
    await setStatus(tenant, 'storagevolumes', 'v', { member: 'n1' });
    for (const { text } of [
      await patch(tenant, 'profiles', 'large', { devices: root('1GiB') }),
      await patch(tenant, 'instances', 'a', { devices: root('1GiB') }),
      await patch(tenant, 'storagevolumes', 'v', { size: '1GiB' }),
    ])
      assert.match(text, /a disk cannot shrink under requests.storage/);
  });

  it('free no storage by a rename to a smaller disk', async () => {
    const tenant = await openTenant('heirs', { 'requests.storage': '20Gi' });
    const rename = (name: string, renamedFrom: string, size: string) =>
      createInstance(tenant, name, { renamedFrom, devices: root(size) });
    assert.equal((await rename('early', 'big', '64MiB')).code, 201);
    await createInstance(tenant, 'big', { devices: root('9GiB') });
    await setStatus(tenant, 'instances', 'big', { member: 'n1', imageDigest: 'none' });
    const promise = async (name: string) => {
      const { body } = await admin.send('GET', `${tenant.path('instances')}/${name}`);
      const { uid } = body.metadata as { uid: string };
      return setStatus(tenant, 'instances', 'big', { renamedTo: { name, uid } });
    };
    assert.match((await rename('small', 'big', '64MiB')).text, /cannot shrink/);
    assert.match((await promise('early')).text, /cannot shrink/);
    assert.equal((await rename('same', 'big', '9GiB')).code, 201);
    assert.equal((await promise('same')).code, 200);
    assert.match((await patch(tenant, 'instances', 'same', { devices: root('1GiB') })).text, /cannot shrink/);
  });

  it('free no storage by a smaller copy of a snapshot', async () => {
    const tenant = await openTenant('copies', { 'requests.storage': '20Gi' });
    for (const [kind, plural, sized] of [
      ['Instance', 'instances', (size: string) => ({ image: 'busybox', devices: root(size) })],
      ['StorageVolume', 'storagevolumes', (size: string) => ({ pool: 'local', size })],
    ] as const) {
      const from = { kind: 'Snapshot', name: `${plural}.a` };
      for (const { code, text } of [
        await create(tenant, kind, 'big', sized('4GiB')),
        await create(tenant, 'Snapshot', from.name, { of: { kind, name: 'big' } }),
      ])
        assert.equal(code, 201, text);
      assert.match((await create(tenant, kind, 'copy', { from, ...sized('1GiB') })).text, /cannot shrink/);
      assert.equal((await create(tenant, kind, 'copy', { from, ...sized('4GiB') })).code, 201);
      assert.match((await patch(tenant, plural, 'copy', sized('1GiB'))).text, /cannot shrink/);
    }
  });

  it('count the NICs of stopped instances and of their profiles as addresses', async () => {
    const tenant = await openTenant('nics', { 'muster.dev/addresses': '3' });
    const nic = { type: 'nic', nic: { network: 'lan' } };
    await create(tenant, 'Profile', 'lan', { devices: { eth0: nic } });
    for (const name of ['a', 'b']) await createInstance(tenant, name, { profiles: ['lan'], running: false });
    assert.match(
      (await patch(tenant, 'profiles', 'lan', { devices: { eth1: nic } })).text,
      /over by: muster.dev\/addresses=1/,
    );
    assert.equal((await patch(tenant, 'instances', 'a', { devices: { eth1: nic } })).code, 200);
    assert.deepEqual(await readUsed('nics'), { 'muster.dev/addresses': '3' });
  });

  it('refuse a status update only if it reports an image size that exceeds the quota', async () => {
    const tenant = await openTenant('images', { 'muster.dev/image-bytes': '3Mi' });
    for (const name of ['a', 'b'])
      await create(tenant, 'Image', name, { source: { file: name, member: 'n1' } });
    const full = { metadata: { name: 'full' }, spec: { hard: { 'muster.dev/object-bytes': '1' } } };
    assert.equal((await admin.send('POST', '/api/v1/namespaces/images/resourcequotas', full)).code, 201);
    const sizeBytes = 2 * 1024 ** 2;
    assert.equal((await setStatus(tenant, 'images', 'a', { sizeBytes })).code, 200);
    assert.match(
      (await setStatus(tenant, 'images', 'b', { sizeBytes })).text,
      /over by: muster.dev\/image-bytes=1Mi/,
    );
  });

  it('do not overcommit a member when limits are raised concurrently through several members', async () => {
    const tenant = await openTenant('raise');
    const members = '/apis/muster.dev/v1alpha1/members';
    await admin.send('POST', members, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Member',
      metadata: { name: 'tight' },
      spec: { address: 'tight:8443' },
    });
    const reported = await admin.send(
      'PATCH',
      `${members}/tight/status`,
      { status: { capacity: { cpus: 8, memoryBytes: 36 * 1024 ** 3 } } },
      merge,
    );
    assert.equal(reported.code, 200, reported.text);
    const names = Array.from({ length: 20 }, (_, index) => `i${index}`);
    for (const name of names) {
      await createInstance(tenant, name, { resources: { memory: '1Gi' } });
      await setStatus(tenant, 'instances', name, { member: 'tight' });
    }
    const elsewhere = { ...tenant, api: createTestClient(await server.startAnother(), tenant.tls) };
    const answers = await Promise.all(
      names.map((name, index) =>
        patch(index % 2 === 0 ? tenant : elsewhere, 'instances', name, { resources: { memory: '2Gi' } }),
      ),
    );
    await elsewhere.api.close();
    const refusals = answers.filter(({ code }) => code !== 200);
    assert.equal(refusals.length, 8); // 32 GiB are for instances
    for (const { text } of refusals) assert.match(text, /member tight lacks .* of memory/);
  });

  it('keep a tenant from filling the store, also by updates and events', async () => {
    const tenant = await openTenant('hoard', { 'muster.dev/object-bytes': '20k' });
    const path = tenant.path('configmaps', '');
    const big = { data: { a: 'x'.repeat(30_000) } };
    assert.equal((await tenant.api.send('POST', path, { metadata: { name: 'small' } })).code, 201);
    const answers = [
      await tenant.api.send('POST', path, { metadata: { name: 'big' }, ...big }),
      await tenant.api.send('PATCH', `${path}/small`, big, merge),
      await tenant.api.send('PATCH', `${path}/small`, { metadata: { annotations: big.data } }, merge),
      await tenant.api.send('POST', tenant.path('events', ''), {
        metadata: { name: 'e', annotations: big.data },
        involvedObject: { kind: 'Instance', name: 'a', namespace: 'hoard' },
      }),
    ];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [403, 403, 403, 403],
    );
    assert.match(
      answers[0]?.body.message ?? '',
      /exceeded quota: team, requested: muster.dev\/object-bytes=30/,
    );
  });

  it("apply a LimitRange's defaults, and refuse values beyond it", async () => {
    const tenant = await openTenant('sized');
    const limits = [
      { type: 'Container', min: { cpu: '1' }, default: { cpu: 2 }, max: { cpu: '4', memory: '1Gi' } },
    ];
    const path = '/api/v1/namespaces/sized/limitranges';
    const range = { metadata: { name: 'sizes' }, spec: { limits } };
    assert.equal((await admin.send('POST', path, range)).code, 201);
    const made = await createInstance(tenant, 'plain', { profiles: [] });
    assert.deepEqual(made.body.spec['resources'], { cpus: 2, memory: '1Gi' });
    const beyond = await createInstance(tenant, 'huge', { resources: { cpus: 5 } });
    assert.match(beyond.body.message, /maximum cpu usage per Container is 4, but limit is 5/);
    const later = await tenant.api.send(
      'PATCH',
      `${tenant.path('instances')}/plain`,
      { spec: { resources: { memory: '2GiB' } } },
      merge,
    );
    assert.match(later.body.message, /maximum memory usage per Container is 1Gi, but limit is 2Gi/);
    assert.equal((await putProfile(tenant, 'huge', { cpus: 5 })).code, 403);
  });

  it('cannot be changed by an administrator of the namespace', async () => {
    const tenant = await openTenant('locked', { secrets: '1' });
    const everything = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }];
    await admin.send('POST', tenant.path('roles', rbacGroup), {
      metadata: { name: 'all' },
      rules: everything,
    });
    await admin.send('POST', tenant.path('rolebindings', rbacGroup), {
      metadata: { name: 'all' },
      subjects: [{ kind: 'User', name: tenant.user }],
      roleRef: { kind: 'Role', name: 'all' },
    });
    const path = tenant.path('resourcequotas', '');
    const answers = [
      await tenant.api.send('PATCH', `${path}/team`, { spec: { hard: { secrets: '9' } } }, merge),
      await tenant.api.send('PATCH', `${path}/team/status`, { status: { used: {} } }, merge),
      await tenant.api.send('DELETE', `${path}/team`),
      await tenant.api.send('POST', tenant.path('limitranges', ''), { metadata: { name: 'a' } }),
      await tenant.api.send('GET', `${path}/team`),
    ];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [403, 403, 403, 403, 200],
    );
  });

  it('refuse resources that they cannot count', async () => {
    const { body } = await admin.send('POST', '/api/v1/namespaces/default/resourcequotas', {
      metadata: { name: 'wrong' },
      spec: {
        hard: { pods: 1, 'requests.storage': '1Gi', secrets: '1.5', cpu: 'much' },
        scopes: ['Terminating'],
      },
    });
    assert.equal(body.code, 422);
    for (const part of [
      /hard\[pods\]: Unsupported/,
      /requests\.storage/,
      /must be an integer/,
      /must be a quantity/,
    ]) {
      assert.match(body.message, part);
    }
  });

  it('refuse a count quota for an unknown resource, and name it', async () => {
    const { body } = await admin.send('POST', '/api/v1/namespaces/default/resourcequotas', {
      metadata: { name: 'slip' },
      spec: { hard: { 'count/instance.muster.dev': 1 } },
    });
    assert.match(body.message, /hard\[count\/instance.muster.dev\]: .*no namespaced resource has/);
  });

  it('count the previous, higher limit for as long as the instance still runs with it', async () => {
    const tenant = await openTenant('shrunk', { cpu: '4', memory: '4Gi' });
    const path = `${tenant.path('instances')}/first`;
    const report = (runsWith: object | null) =>
      admin.send('PATCH', `${path}/status`, { status: { runsWith } }, merge);
    const small = { resources: { cpus: 1, memory: '1GiB' } };
    await createInstance(tenant, 'first', { resources: { cpus: 4, memory: '4GiB' } });
    await report({ cpus: 4, memoryBytes: 4 * 1024 ** 3 });
    assert.equal((await tenant.api.send('PATCH', path, { spec: small, status: null }, merge)).code, 200);
    assert.match((await createInstance(tenant, 'second', small)).text, /used: cpu=4,memory=4Gi/);
    await report(null);
    assert.equal((await createInstance(tenant, 'second', small)).code, 201);
  });
});
