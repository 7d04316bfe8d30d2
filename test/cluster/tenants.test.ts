import assert from 'node:assert/strict';
import { copyFile, mkdir } from 'node:fs/promises';
import { execFileSync } from 'node:child_process';
import path from 'node:path';

import type { Instance } from '../../src/api/generated/instance.ts';
import { images, instances } from '../../src/api/generated/resources.ts';
import { type KubernetesObject, musterApiVersion } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { createTenant, type Tenant } from '../support/apiserver/tenant.ts';
import { musterAs } from '../support/clients/muster-as.ts';
import { clusterTimeoutMs, type TestCluster, useTestCluster } from '../support/cluster.ts';
import { elapse } from '../support/elapse.ts';
import { eventually } from '../support/eventually.ts';

interface Owner extends Tenant {
  /** Its container. */
  readonly pid: number;
  readonly address: string;
}

const allRights = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] };

/**
 * Two tenants with every right in their own namespaces, each root in a container, on one host and one network. What red tries is not
 * in the API's tables or in the drivers' tests alone: here all layers are the real ones, together.
 */
describe('cluster: two tenants', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'tenants', members: 1 });
  const owners: Record<'blue' | 'red', Owner> = {} as never; // filled before the first test

  before(async () => {
    const admin = readKubeconfig(path.join(cluster().lab.member(1).dataDirectory, 'admin.kubeconfig'));
    for (const namespace of ['blue', 'red'] as const) {
      const tenant = await createTenant({ url: admin.server, adminTls: admin, namespace });
      await giveAllRights(cluster(), tenant);
      await provideImage(cluster(), namespace);
      owners[namespace] = await startContainer(cluster(), tenant);
    }
  });

  after(async () => {
    for (const owner of Object.values(owners)) await owner.close();
  });

  const inside = (owner: Owner, ...command: readonly string[]) => {
    const enter = ['nsenter', '-t', `${owner.pid}`, '-n', '-m', '-p', '-r', '-w', '/bin/busybox'];
    return cluster().onHost(cluster().lab.member(1), [...enter, ...command]);
  };
  const pings = async (from: Owner, to: string): Promise<boolean> =>
    (await inside(from, 'ping', '-c', '1', '-W', '2', to)).code === 0;

  it('denies a tenant read access to the objects of the other', async () => {
    const { blue, red } = owners;
    await mustCreate(blue, blue.path('secrets', ''), { metadata: { name: 'key' }, stringData: { a: 'b' } });
    const paths = [
      blue.path('secrets/key', ''),
      blue.path('secrets', ''),
      blue.path('instances'),
      blue.path('instances/web'),
      blue.path('instances?watch=true'),
      blue.path('images/busybox/content'),
      blue.path('events', ''),
      '/api/v1/secrets',
      '/apis/muster.dev/v1alpha1/instances',
      '/apis/muster.dev/v1alpha1/instances?fieldSelector=metadata.namespace%3Dblue',
      '/metrics',
    ];
    const codes = await Promise.all(paths.map(async (one) => [one, (await red.api.send('GET', one)).code]));
    assert.deepEqual(
      codes,
      paths.map((one) => [one, 403]),
    );
  });

  it('lets a tenant upload an image and run doctor without access to the members', async () => {
    const { address, dataDirectory } = cluster().lab.member(1);
    const muster = musterAs(cluster().directory, `https://${address}`, owners.blue.tls);
    // Packed again, so that no other namespace has this content.
    const file = path.join(cluster().directory, 'own.tar.gz');
    execFileSync('sh', [
      '-ec',
      'xz -dc "$0" | gzip -1 >"$1"',
      `${dataDirectory}/import/default/busybox.tar.xz`,
      file,
    ]);
    const sent = await muster(`image import ${file} --alias own -n blue`);
    assert.match(sent.stderr, /"own" imported\n$/);
    assert.match((await muster('doctor')).stdout, /^\? +cluster +not checked: .*forbidden/m);
  });

  it("gives no access to another tenant's image by its digest", async () => {
    const { blue, red } = owners;
    const { digest } = (await blue.api.send('GET', blue.path('images/own'))).body.status as {
      readonly digest: string;
    };
    const stolen = {
      metadata: { name: 'stolen' },
      spec: { digest, source: { file: 'nothing.tar.xz', member: 'n1' } },
    };
    await createOwn(red, images, stolen);
    await eventually('verdict of its member', 30_000, async () => {
      const { body } = await red.api.send('GET', red.path('images/stolen'));
      assert.match(JSON.stringify(body.status), /nothing\.tar\.xz/);
    });
    // A tenant with every right in its namespace may try to write the status as well.
    const claim = { status: { digest, members: [{ name: 'n1', state: 'Ready' }] } };
    const headers = { 'content-type': 'application/merge-patch+json' };
    const claimed = await red.api.send('PATCH', red.path('images/stolen/status'), claim, headers);
    assert.equal(claimed.code, 403, claimed.text);
    const content = await red.api.send('GET', red.path('images/stolen/content'));
    assert.equal(content.code, 404, content.text.slice(0, 200));
  });

  it("lets no tenant delete, change or block another's objects", async () => {
    const { blue, red } = owners;
    const attempts = [
      ['DELETE', blue.path('instances/web')],
      ['DELETE', blue.path('instances')],
      ['DELETE', '/api/v1/namespaces/blue'],
      ['DELETE', '/apis/muster.dev/v1alpha1/networks/musterbr0'],
      ['DELETE', '/apis/muster.dev/v1alpha1/storagepools/local'],
      ['DELETE', '/apis/muster.dev/v1alpha1/members/n1'],
      ['POST', blue.path('configmaps', '')],
      ['POST', blue.path('rolebindings', 'rbac.authorization.k8s.io')],
    ] as const;
    for (const [method, target] of attempts) {
      const body = method === 'POST' ? { metadata: { name: 'mine' } } : undefined;
      assert.equal((await red.api.send(method, target, body)).code, 403, `${method} ${target}`);
    }
    // Whoever owns an object decides when it goes: the owner has to be in the same namespace.
    const { uid } = (await blue.api.send('GET', blue.path('instances/web'))).body.metadata;
    const owner = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', name: 'web', uid };
    await mustCreate(red, red.path('configmaps', ''), {
      metadata: { name: 'orphan', ownerReferences: [owner] },
    });
    await eventually('the orphan is gone', 20_000, async () => {
      assert.equal((await red.api.send('GET', red.path('configmaps/orphan', ''))).code, 404);
    });
    assert.equal((await blue.api.send('GET', blue.path('instances/web'))).code, 200);
  });

  it('denies a tenant privilege escalation by role binding or impersonation', async () => {
    const { red } = owners;
    const subject = { subjects: [{ kind: 'User', name: red.user }] };
    const role = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' };
    const bindings = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings';
    const bound = await red.api.send('POST', bindings, {
      ...subject,
      metadata: { name: 'mine' },
      roleRef: role,
    });
    assert.equal(bound.code, 403, bound.text);
    const asOther = await red.api.send('GET', '/api/v1/secrets', undefined, { 'impersonate-user': 'admin' });
    assert.equal(asOther.code, 403, asOther.text);
  });

  it("lets no tenant take another's DNS name or address", async () => {
    const { blue, red } = owners;
    assert.match((await inside(red, 'ping', '-c', '1', '-W', '2', 'web')).stdout, quote(red.address));
    assert.match((await inside(blue, 'ping', '-c', '1', '-W', '2', 'web')).stdout, quote(blue.address));
    const nic = { type: 'nic', nic: { network: 'musterbr0', ipv4Address: blue.address } };
    await createOwn(red, instances, {
      metadata: { name: 'thief' },
      spec: { image: 'busybox', profiles: ['default'], devices: { eth0: nic } },
    });
    await eventually('the thief is told', 30_000, async () => {
      const { body } = await red.api.send('GET', red.path('instances/thief'));
      assert(JSON.stringify(body.status ?? {}).includes(`${blue.address} `), JSON.stringify(body.status));
      assert.notEqual((body.status as { readonly state?: string }).state, 'Running');
    });
    await inside(red, 'ip', 'addr', 'add', `${blue.address}/24`, 'dev', 'eth0');
    await inside(red, 'arping', '-A', '-c', '2', '-w', '1', '-I', 'eth0', blue.address);
    const gateway = blue.address.replace(/\d+$/, '1');
    assert(await pings(blue, gateway), 'blue has lost its address');
    await inside(red, 'ip', 'addr', 'del', `${blue.address}/24`, 'dev', 'eth0');
  });

  it('lets no tenant starve another, or the host', async () => {
    const { blue, red } = owners;
    // Each ends by itself: without a protection the test fails, and not the machine that it runs on.
    const hog = 'x=0123456789abcdef; for i in $(seq 26); do x=$x$x; done; sleep 5';
    const crowd = 'for i in $(seq 3000); do sleep 8 & done; wait';
    const attacks = [hog, crowd].map((script) =>
      inside(red, 'timeout', '-s', 'KILL', '15', 'sh', '-c', script),
    );
    for (let round = 0; round < 8; round += 1) {
      const started = performance.now();
      assert.equal((await blue.api.send('GET', blue.path('instances/web'))).code, 200);
      // A limit for a machine that is busy with other things too; without any it takes minutes, or for ever.
      assert(performance.now() - started < 5_000, 'the API is slow');
      assert((await inside(blue, 'true')).code === 0, 'nothing can be started in blue’s container');
      await elapse(1_000, 'pacing');
    }
    await Promise.all(attacks);
    assert.equal((await blue.api.send('GET', blue.path('instances/web'))).code, 200);
  });
});

async function giveAllRights(cluster: TestCluster, { namespace, user }: Tenant): Promise<void> {
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const metadata = { name: 'everything', namespace };
  await cluster.apply({ apiVersion, kind: 'Role', metadata, rules: [allRights] });
  await cluster.apply({
    apiVersion,
    kind: 'RoleBinding',
    metadata,
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: user }],
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'everything' },
  });
}

/** Each namespace has a directory of its own that it imports from. */
async function provideImage(cluster: TestCluster, namespace: string): Promise<void> {
  const importDirectory = path.join(cluster.lab.member(1).dataDirectory, 'import');
  await mkdir(path.join(importDirectory, namespace), { recursive: true });
  const file = 'busybox.tar.xz';
  await copyFile(path.join(importDirectory, 'default', file), path.join(importDirectory, namespace, file));
}

async function startContainer(cluster: TestCluster, tenant: Tenant): Promise<Owner> {
  const source = { file: 'busybox.tar.xz', member: 'n1' };
  await createOwn(tenant, images, { metadata: { name: 'busybox' }, spec: { source } });
  const spec = { image: 'busybox', profiles: ['default'], resources: { memory: '128MiB' } };
  await createOwn(tenant, instances, { metadata: { name: 'web' }, spec });
  const seen: { status: Instance['status'] } = { status: undefined };
  await eventually(`the container of ${tenant.namespace} has its address`, 60_000, async () => {
    const { body } = await tenant.api.send('GET', tenant.path('instances/web'));
    seen.status = body.status as Instance['status'];
    assert(
      seen.status?.addresses?.some(({ family }) => family === 'inet'),
      JSON.stringify(seen.status),
    );
  });
  const address = seen.status?.addresses?.find(({ family }) => family === 'inet')?.address ?? '';
  return { ...tenant, pid: seen.status?.pid ?? 0, address };
}

function createOwn(
  tenant: Tenant,
  { kind, plural }: Resource<KubernetesObject>,
  object: object,
): Promise<void> {
  return mustCreate(tenant, tenant.path(plural), { apiVersion: musterApiVersion, kind, ...object });
}

async function mustCreate({ api }: Tenant, target: string, object: object): Promise<void> {
  const { code, text } = await api.send('POST', target, object);
  assert.equal(code, 201, text);
}

function quote(text: string): RegExp {
  return new RegExp(`\\b${text.replaceAll('.', '\\.')}\\b`);
}
