import assert from 'node:assert/strict';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Profile } from '../../../src/api/generated/profile.ts';
import { buildReplica } from '../../../src/api/instance/instance-set.ts';
import {
  resolveInstance,
  type InstanceReferenceLookup,
} from '../../../src/hostagent/instance/spec/resolve-instance.ts';
import {
  findReferenceProblem,
  type ResolveReferencesDeps,
} from '../../../src/reconcilers/instance/resolved.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const root = '/apis/muster.dev/v1alpha1/namespaces';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const keyOf = (name: string, key = 'key') => ({ secretKeyRef: { name, key } });
const usesOf = (name: string): readonly object[] => [
  { env: [{ name: 'A', valueFrom: keyOf(name) }] },
  { envFrom: [{ secretRef: { name, optional: true } }] },
  { envFrom: [{ configMapRef: { name } }] },
  { files: [{ path: '/a', secretRef: { name } }] },
  { files: [{ path: '/a', secretRef: { name }, items: [{ key: 'a' }] }] },
  ...['userDataFrom', 'vendorDataFrom', 'networkConfigFrom'].map((field) => ({
    cloudInit: { [field]: keyOf(name) },
  })),
  { cloudInit: { sshKeys: [{ valueFrom: keyOf(name) }] } },
];

describe('apiserver: references to Secrets and ConfigMaps', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let ann: TestClient;
  let n1: TestClient;

  const create = (
    client: TestClient,
    kind: string,
    name: string,
    spec: object,
    query = '',
    namespace = 'default',
  ) =>
    client.send('POST', `${root}/${namespace}/${kind.toLowerCase()}s${query}`, {
      apiVersion: 'muster.dev/v1alpha1',
      kind,
      metadata: { name },
      spec: kind === 'Instance' ? { image: 'busybox', ...spec } : spec,
    });
  const patch = (client: TestClient, path: string, body: object) =>
    client.send('PATCH', `${root}/default/${path}`, body, { 'content-type': 'application/merge-patch+json' });
  async function expect(code: number, sent: ReturnType<typeof patch>, text = /./): Promise<void> {
    const answer = await sent;
    assert.equal(answer.code, code, answer.text);
    assert.match(answer.text, text);
  }
  async function grant(name: string, subject: object, rules: readonly object[]): Promise<void> {
    const head = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name } };
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name };
    await expect(201, admin.send('POST', `${rbac}/clusterroles`, { ...head, kind: 'ClusterRole', rules }));
    const binding = { ...head, kind: 'ClusterRoleBinding', roleRef, subjects: [subject] };
    await expect(201, admin.send('POST', `${rbac}/clusterrolebindings`, binding));
  }
  const reading = (name: string) => ({
    apiGroups: [''],
    resources: ['secrets', 'configmaps'],
    resourceNames: [name],
    verbs: ['get'],
  });

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    ann = createTestClient(server.url, await server.tlsFor('ann'));
    n1 = createTestClient(server.url, { caPem: server.pki.caPem, ...(await server.pki.issueMember('n1')) });
    const everything = { apiGroups: ['muster.dev'], resources: ['*'], verbs: ['*'] };
    await grant('ann', { kind: 'User', name: 'ann' }, [everything, reading('hers')]);
    await expect(201, create(admin, 'Profile', 'private', { envFrom: [{ secretRef: { name: 'shared' } }] }));
    await expect(201, create(admin, 'Instance', 'db', { env: [{ name: 'A', valueFrom: keyOf('theirs') }] }));
  });
  after(async () => {
    await Promise.all([admin.close(), ann.close(), n1.close()]);
    await server.close();
  });

  for (const kind of ['Instance', 'Profile', 'InstanceSet']) {
    it(`requires get permission on the referenced object, in each field of a new ${kind}`, async () => {
      const wrap = (spec: object) =>
        kind === 'InstanceSet' ? { replicas: 1, template: { spec: { image: 'busybox', ...spec } } } : spec;
      for (const spec of usesOf('theirs'))
        await expect(403, create(ann, kind, 'new', wrap(spec)), /references \w+ \\"theirs\\".*may not get/);
      for (const spec of usesOf('hers'))
        await expect(201, create(ann, kind, 'new', wrap(spec), '?dryRun=All'));
    });
  }

  it('requires get permission on the objects that a newly added profile references', async () => {
    const spec = { image: 'busybox', profiles: ['private'] };
    await expect(403, create(ann, 'Instance', 'new', spec), /shared/);
    await expect(403, create(ann, 'InstanceSet', 'new', { replicas: 1, template: { spec } }), /shared/);
    await expect(403, patch(ann, 'instances/db', { spec }), /shared/);
  });

  describe('Secret references of a profile that is created after an instance lists it', () => {
    const secret = (name: string) => ({ envFrom: [{ secretRef: { name } }] });
    const read = async <T>(path: string) => (await admin.send('GET', `${root}/default/${path}`)).body as T;
    /** The reason why the controller and the member both hold the instance, if that is about a profile. */
    async function findHold(name: string, profile: string): Promise<string | undefined> {
      const instance = await read<Instance>(`instances/${name}`);
      const found = await read<Profile>(`profiles/${profile}`);
      const deps = { profiles: { get: () => found }, images: { get: () => undefined, listNames: () => [] } };
      const problem = findReferenceProblem(instance, deps as unknown as ResolveReferencesDeps); // all that is read until the image is missed
      const resolution = resolveInstance(instance, {
        getProfile: () => found,
      } as unknown as InstanceReferenceLookup); // the same, until the root disk
      const isHeld = resolution.kind === 'blocked' && resolution.reason === 'NotAllowed';
      assert.equal(problem?.reason === 'NotAllowed', isHeld);
      return isHeld ? resolution.message : undefined;
    }

    it('gives the instance only the objects that the user who listed the profile may get', async () => {
      const spec = { profiles: ['late'] };
      await expect(201, create(ann, 'Instance', 'anns', spec));
      await expect(201, create(admin, 'Instance', 'admins', spec));
      await expect(201, create(admin, 'Profile', 'late', secret('hers')));
      assert.equal(await findHold('anns', 'late'), undefined);
      await expect(200, patch(admin, 'profiles/late', { spec: secret('theirs') }));
      assert.equal(await findHold('admins', 'late'), undefined);
      await expect(200, patch(admin, 'instances/anns', { spec: { running: false } }));
      await expect(200, patch(ann, 'instances/anns', { spec: { running: true }, status: null }));
      await expect(403, patch(ann, 'instances/anns', { spec: secret('theirs') }));
      assert.match((await findHold('anns', 'late')) ?? '', /references Secret "theirs"/);
      await expect(200, patch(ann, 'instances/anns', { spec: { profiles: [] } }));
      await expect(403, patch(ann, 'instances/anns', { spec }));
      await expect(200, patch(admin, 'instances/anns', { spec }));
      assert.equal(await findHold('anns', 'late'), undefined);
    });

    it("gives a set's replicas only what the user who listed the profile may get, also if it is recreated", async () => {
      const controller = { 'impersonate-user': 'leader', 'impersonate-group': 'system:controllers' };
      const spec = { replicas: 0, template: { spec: { image: 'busybox', profiles: ['again'] } } };
      await expect(201, create(admin, 'Profile', 'again', {}));
      await expect(201, create(ann, 'InstanceSet', 'shop', spec));
      const set = await read<InstanceSet>('instancesets/shop');
      const createReplica = (name: string) =>
        expect(201, admin.send('POST', `${root}/default/instances`, buildReplica(set, name), controller));
      await expect(200, patch(admin, 'profiles/again', { spec: secret('theirs') }));
      await createReplica('shop-0');
      assert.equal(await findHold('shop-0', 'again'), undefined);
      await expect(200, admin.send('DELETE', `${root}/default/profiles/again`));
      await expect(201, create(admin, 'Profile', 'again', secret('theirs')));
      await createReplica('shop-1');
      assert.match((await findHold('shop-1', 'again')) ?? '', /references Secret "theirs"/);
    });
  });

  it('lets others change an instance that has a reference, but not reference another key', async () => {
    await expect(200, patch(ann, 'instances/db', { spec: { description: 'mine' } }));
    await expect(
      403,
      patch(ann, 'instances/db', { spec: { env: [{ name: 'A', valueFrom: keyOf('theirs', 'other') }] } }),
    );
    await expect(403, patch(ann, 'instances/db', { spec: { envFrom: [{ secretRef: { name: 'theirs' } }] } }));
  });

  it('refuses the cluster’s own Secrets to every user', async () => {
    const spec = { envFrom: [{ secretRef: { name: 'ceph-keys' } }] };
    await expect(403, create(admin, 'Instance', 'new', spec, '', 'muster-system'), /the cluster's own/);
  });

  it('refuses a Transfer that could reference objects that its creator may not get', async () => {
    const spec = { of: { kind: 'Instance', name: 'db' }, targetNamespace: 'default', as: 'twin' };
    await expect(201, create(ann, 'Transfer', 'new', spec, '?dryRun=All'));
    await grant('transfers', { kind: 'Group', name: 'system:transfers' }, [reading('theirs')]);
    await expect(403, create(ann, 'Transfer', 'new', spec), /may reference \w+\/theirs/);
  });

  it('refuses fields that contradict each other, and paths that cannot work', async () => {
    const secretRef = { name: 'a' };
    for (const spec of [
      { env: [{ name: 'A', value: '', valueFrom: keyOf('a') }] },
      { env: [{ name: 'A=B' }] },
      { envFrom: [{}] },
      { cloudInit: { userData: '', userDataFrom: keyOf('a') } },
      { files: [{ path: '/a', secretRef, items: [{ key: 'a', path: '..data' }] }] },
      ...['/', 'a', '/a/', '/a/../b', '/run', '/proc/a', '/tmp/a'].map((path) => ({
        files: [{ path, secretRef }],
      })),
    ])
      await expect(422, create(admin, 'Instance', 'new', spec));
  });

  it('takes only lines of authorized_keys as SSH keys', async () => {
    const tryKeys = (kind: string, value: string) =>
      create(admin, kind, 'keys', { cloudInit: { sshKeys: [{ value }] } }, '?dryRun=All');
    const good = '# ours\r\n\nssh-rsa AAAAB3 ann\r\nfrom="10.0.0.1" sk-ssh-ed25519@openssh.com AAAAGn\n';
    for (const kind of ['Instance', 'Profile']) {
      await expect(201, tryKeys(kind, good));
      for (const bad of ['junk', `${good}ssh-rsa`, '-----BEGIN OPENSSH PRIVATE KEY-----'])
        await expect(422, tryKeys(kind, bad), /must be a public SSH key/);
    }
  });

  it('lets a member read only what its own instances reference, and only by name', async () => {
    const read = async (path: string) => (await n1.send('GET', `/api/v1/namespaces/default/${path}`)).code;
    const byName = (name: string) => read(`secrets?fieldSelector=metadata.name%3D${name}`);
    await expect(200, patch(admin, 'instances/db', { spec: { profiles: ['private'], description: 'n1' } }));
    await expect(200, patch(admin, 'instances/db/status', { status: { member: 'n2' } }));
    assert.equal(await byName('theirs'), 403);
    await expect(200, patch(admin, 'instances/db/status', { status: { member: 'n1' } }));
    assert.deepEqual(await Promise.all(['theirs', 'shared', 'hers'].map(byName)), [200, 200, 403]);
    assert.deepEqual(await Promise.all(['secrets', 'configmaps/theirs'].map(read)), [403, 403]);
    await expect(403, n1.send('DELETE', '/api/v1/namespaces/default/secrets/theirs'));
  });
});
