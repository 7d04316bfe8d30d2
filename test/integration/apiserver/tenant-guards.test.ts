import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { buildInstanceRules } from '../../../src/cli/auth/predefined-roles.ts';
import { createTestClient, type TestClient, type TestResponse } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { readDiskID } from '../../../src/api/storage/disk-requests.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}/namespaces/default`;
const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const merge = { 'content-type': 'application/merge-patch+json' };
const mount = (volume: string, readOnly?: boolean) => ({
  devices: { [volume]: { type: 'disk', disk: { path: `/${volume}`, volume, readOnly } } },
});

describe('apiserver: what a tenant can reach', () => {
  let server: TestApiServer;
  let admin: TestClient;
  /** An operator of the namespace `default`. */
  let ann: TestClient;
  /** A viewer of the namespace, and the manager of its instance `web`. */
  let bob: TestClient;
  /** Only the manager of `web`. */
  let cleo: TestClient;

  async function expect(code: number, sent: Promise<TestResponse>, text = /./): Promise<void> {
    const answer = await sent;
    assert.equal(answer.code, code, answer.text);
    assert.match(answer.text, text);
  }
  const create = (client: TestClient, kind: string, spec: object, name?: string) =>
    client.send('POST', `${root}/${kind.toLowerCase()}s${name === undefined ? '?dryRun=All' : ''}`, {
      apiVersion,
      kind,
      metadata: { name: name ?? 'new' },
      spec,
    });
  const changeWeb = (client: TestClient, spec: object) =>
    client.send('PATCH', `${root}/instances/web?dryRun=All`, { spec }, merge);
  async function bind(user: string, kind: string, name: string): Promise<void> {
    const binding = {
      metadata: { name: `${user}-${name}` },
      roleRef: { kind, name },
      subjects: [{ kind: 'User', name: user }],
    };
    await expect(201, admin.send('POST', `${rbac}/rolebindings`, binding));
  }
  async function grant(user: string, rules: readonly object[]): Promise<TestClient> {
    await expect(201, admin.send('POST', `${rbac}/roles`, { metadata: { name: user }, rules }));
    await bind(user, 'Role', user);
    return createTestClient(server.url, await server.tlsFor(user));
  }

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    const events = { apiGroups: ['', 'events.k8s.io'], resources: ['events'], verbs: ['*'] };
    ann = await grant('ann', [events]);
    bob = await grant('bob', buildInstanceRules('manager', 'web'));
    cleo = await grant('cleo', buildInstanceRules('manager', 'web'));
    await bind('ann', 'ClusterRole', 'edit');
    await bind('bob', 'ClusterRole', 'view');
    await expect(201, create(admin, 'Profile', {}, 'plain'));
    await expect(201, create(admin, 'Profile', mount('private'), 'mounting'));
    await expect(201, create(admin, 'Instance', { image: 'busybox', ...mount('shared', true) }, 'web'));
  });
  after(async () => {
    await Promise.all([admin, ann, bob, cleo].map((client) => client.close()));
    await server.close();
  });

  describe('through references', () => {
    const refused = [
      ['another image', { image: 'db-copy', rebuildOnImageUpdate: true }, /Image ."db-copy.*images\/content/],
      ['a volume', mount('private', true), /StorageVolume ."private.*may not patch/],
      ['write access to a read-only volume', mount('shared', false), /StorageVolume ."shared/],
      ["a profile's volume", { profiles: ['mounting'] }, /StorageVolume ."private/],
    ] as const;
    for (const [what, spec, message] of refused)
      it(`an operator can give an instance ${what}, but its manager cannot`, async () => {
        await expect(403, changeWeb(bob, spec), message);
        await expect(200, changeWeb(ann, spec));
      });

    it('a profile needs get, except the default one', async () => {
      await expect(403, changeWeb(cleo, { profiles: ['plain'] }), /Profile ."plain.*may not get/);
      await expect(200, changeWeb(bob, { profiles: ['plain'] }));
      await expect(200, changeWeb(cleo, { profiles: ['default'] }));
    });

    it('stored references stay valid', async () => {
      await expect(200, changeWeb(cleo, { description: 'changed', running: true }));
    });

    it("an Operation can rebuild from the instance's own image, but from no other", async () => {
      const diskID = readDiskID(
        (await admin.send('GET', `${root}/instances/web`)).body as unknown as Instance,
      );
      const spec = { action: 'Rebuild', of: { kind: 'Instance', name: 'web' }, diskID };
      await expect(403, create(cleo, 'Operation', { ...spec, image: 'db-copy' }), /images\/content/);
      await expect(201, create(cleo, 'Operation', { ...spec, image: 'busybox' }));
    });

    it('creating objects gives no access to the content of snapshots and images', async () => {
      const dan = await grant('dan', [
        {
          apiGroups: ['muster.dev'],
          resources: ['images', 'instances', 'instancesets', 'snapshots', 'storagevolumes'],
          verbs: ['create', 'get'],
        },
      ]);
      const from = { kind: 'Snapshot', name: 'db.snap' };
      const attempts = [
        ['Instance', { from }],
        [
          'InstanceSet',
          { replicas: 1, updateStrategy: { type: 'Replace' }, template: { spec: { image: 'db-copy' } } },
        ],
        ['Image', { source: { snapshot: from.name } }],
        ['Snapshot', { of: { kind: 'Instance', name: 'web' }, image: 'db-copy' }],
        ['StorageVolume', { pool: 'local', from }],
        ['StorageVolume', { pool: 'local', from: { kind: 'Image', name: 'db-copy' } }],
      ] as const;
      try {
        for (const [kind, spec] of attempts) {
          await expect(403, create(dan, kind, spec), /may not get its content/);
          await expect(201, create(ann, kind, spec));
        }
      } finally {
        await dan.close();
      }
    });
  });

  describe('under a Restriction', () => {
    const restrict = (spec: object) =>
      expect(200, admin.send('PATCH', `${root}/restrictions/default`, { spec }, merge));
    before(() => expect(201, create(admin, 'Restriction', {}, 'default')));
    after(() => expect(200, admin.send('DELETE', `${root}/restrictions/default`)));

    it('a share of the CPU above the default needs lowLevel', async () => {
      const allow = (cpuAllowance: string) => create(ann, 'Profile', { resources: { cpuAllowance } });
      await expect(403, allow('101%'), /cpuAllowance above 100% \(requires lowLevel: true\)/);
      for (const allowance of ['100%', '400ms/100ms']) await expect(201, allow(allowance));
      await restrict({ lowLevel: true });
      await expect(201, allow('9999%'));
    });

    it('the member of an Image needs targets, and must be in the clusterGroups', async () => {
      const spec = { source: { file: 'a.tar', member: 'n1' } };
      await expect(403, create(ann, 'Image', spec), /spec.source.member \(requires targets: true\)/);
      await restrict({ targets: true });
      await expect(201, create(ann, 'Image', spec));
      await restrict({ clusterGroups: [] });
      await expect(403, create(ann, 'Image', spec), /member n1 in spec.source.member/);
    });
  });

  it('an address cannot have a zone', async () => {
    const nics = [{ ipv6Address: 'fd42::1%a' }, { ipv6Routes: ['fd42::%a/64'] }];
    for (const nic of nics)
      await expect(
        422,
        changeWeb(ann, { devices: { eth0: { type: 'nic', nic: { network: 'lan', ...nic } } } }),
        /ipv6/,
      );
    const forward = { network: 'lan', listenAddress: 'fd42::1%a', targets: [{ instance: 'web' }] };
    await expect(422, create(ann, 'NetworkForward', forward), /listenAddress/);
  });

  it('an instance that cannot be shown as a Pod stays in the list of Pods', async () => {
    const key = '/registry/muster.dev/instances/default/broken';
    const metadata = { name: 'broken', namespace: 'default', uid: 'u' };
    const stored = { apiVersion, kind: 'Instance', metadata, spec: {}, status: { addresses: [null] } };
    await server.store.commit({
      conditions: [],
      operations: [{ kind: 'put', key, value: Buffer.from(JSON.stringify(stored)) }],
    });
    for (const accept of ['application/json', 'application/json;as=Table;v=v1;g=meta.k8s.io'])
      for (const path of ['/api/v1/pods', `${root}/instances`])
        await expect(200, admin.send('GET', path, undefined, { accept }), /"broken".*"web"/);
  });

  for (const group of ['/api/v1', '/apis/events.k8s.io/v1'])
    describe(`among the Events in ${group}`, () => {
      const path = `${group}/namespaces/default/events`;
      const record = (name: string, involvedObject: object) =>
        expect(
          201,
          admin.send('POST', '/api/v1/namespaces/default/events', { metadata: { name }, involvedObject }),
        );
      const listNames = async (client: TestClient, query = '') =>
        (await client.send('GET', path + query)).body.items.map(({ metadata }) => metadata.name);
      before(async () => {
        await record('member', { apiVersion, kind: 'Member', name: 'n1' });
        await record('namespace', { apiVersion: 'v1', kind: 'Namespace', name: 'blue' });
        await record('own', { apiVersion, kind: 'Instance', name: 'web', namespace: 'default' });
      });
      after(() => expect(200, admin.send('DELETE', path)));

      it('no list or watch has those about the cluster', async () => {
        for (const query of ['', '?limit=1']) assert.deepEqual(await listNames(ann, query), ['own']);
        const stop = new AbortController();
        const seen = [];
        for await (const { object } of ann.watch(`${path}?watch=true`, stop.signal)) {
          seen.push((object['metadata'] as { name: string }).name);
          if (seen.length > 1) break;
          await record('late-member', { apiVersion, kind: 'Member', name: 'n1' });
          await record('late-own', { apiVersion, kind: 'Instance', name: 'web', namespace: 'default' });
        }
        stop.abort();
        assert.deepEqual(seen, ['own', 'late-own']);
      });

      it('no request reads, changes or deletes one', async () => {
        const apply = { 'content-type': 'application/apply-patch+yaml' };
        await expect(403, ann.send('GET', `${path}/member`), /in all namespaces/);
        await expect(403, ann.send('PATCH', `${path}/member`, {}, merge));
        await expect(403, ann.send('PATCH', `${path}/member?fieldManager=a`, {}, apply));
        await expect(403, ann.send('DELETE', `${path}/member`));
        await expect(200, ann.send('DELETE', path));
        assert.deepEqual(await listNames(admin), ['late-member', 'member', 'namespace']);
      });
    });
});
