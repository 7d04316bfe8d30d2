import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import type { Permission } from '../../../src/api/access/permissions.ts';
import { linkUserName } from '../../../src/api/link/link.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { musterAs, readRows, type Muster } from '../../support/clients/muster-as.ts';
import { eventually } from '../../support/eventually.ts';

const root = '/apis/muster.dev/v1alpha1';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const merge = { 'content-type': 'application/merge-patch+json' };

describe('cli: roles, groups, and who may do what', function () {
  this.timeout(120_000);
  this.bail(true); // each goes on where the one before it ended
  let server: TestApiServer;
  let api: TestClient;
  let directory: string;
  let admin: Muster;
  let ann: Muster;

  async function create(path: string, object: object): Promise<void> {
    const { code, text } = await api.send('POST', path, object);
    assert.equal(code, 201, text);
  }

  const own = (kind: string, name: string, spec: object) => ({
    apiVersion: 'muster.dev/v1alpha1',
    kind,
    metadata: { name },
    spec,
  });
  const as = (user: string) => ({ 'impersonate-user': user });

  async function run(who: Muster, line: string) {
    const result = await who(line);
    assert.equal(result.code, 0, result.stderr);
    return result;
  }

  async function refuse(who: Muster, line: string, want: RegExp): Promise<void> {
    const { code, stderr } = await who(line);
    assert.match(stderr, want);
    assert.notEqual(code, 0);
  }

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-auth-'));
    admin = musterAs(directory, server.url, server.adminTls);
    ann = musterAs(directory, server.url, await server.tlsFor('ann'));
    for (const file of ['20-roles.yaml', '23-cluster-roles.yaml']) {
      const text = readFileSync(join(import.meta.dirname, '../../../manifests/default', file), 'utf8');
      for (const object of loadAll(text) as { kind: string }[])
        await create(`${rbac}/${object.kind.toLowerCase()}s`, object);
    }
    for (const name of ['blue', 'red']) await create('/api/v1/namespaces', { metadata: { name } });
    for (const name of ['web', 'db'])
      await create(`${root}/namespaces/blue/instances`, own('Instance', name, { image: 'i' }));
    for (const name of ['ann', 'olga']) await create(`${root}/identities`, own('Identity', name, {}));
  });
  after(async () => {
    await api.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('refuses a malformed or wrongly named link at once', async () => {
    await refuse(admin, 'copy web rome: -n blue', /cluster link "rome" does not exist/);
    await refuse(admin, 'list rome:', /muster --cluster rome list/);
  });

  it("grants roles, but none beyond the caller's permissions", async () => {
    await run(admin, 'auth grant ann manager -n blue');
    await run(admin, 'auth grant group:ops operator --cluster-wide');
    await run(admin, 'auth grant serviceaccount:red/ci viewer -n red');
    await run(ann, 'auth grant https://idp#bob operator -n blue --instance web');
    await refuse(ann, 'auth grant ann viewer --cluster-wide', /forbidden/);
    await refuse(admin, 'auth grant ann viewer', /specify a scope/);
    await refuse(
      admin,
      'auth grant ann admin -n blue',
      /no role "admin" for namespace blue; use one of viewer, operator, manager/,
    );
  });

  it('lets the operator of an instance start and stop it, and no more', async () => {
    const patch = async (name: string, body: object): Promise<number> =>
      (
        await api.send('PATCH', `${root}/namespaces/blue/instances/${name}`, body, {
          ...merge,
          ...as('https://idp#bob'),
        })
      ).code;
    const codes = [
      await patch('web', { spec: { frozen: true } }),
      await patch('db', { spec: { running: false } }),
      await patch('web', { spec: { running: true, description: 'mine' } }),
      await patch('web', { metadata: { labels: { a: 'b' } } }),
      await patch('web', { metadata: { annotations: { a: 'b' } } }),
      await patch('web', { metadata: { finalizers: ['example.org/hold'] } }),
      await patch('web/status', { status: { member: 'n1' } }),
    ];
    assert.deepEqual(codes, [200, 403, 403, 403, 403, 403, 403]);
    await run(
      musterAs(directory, server.url, await server.tlsFor('https://idp#bob')),
      'stop web -n blue --force --no-wait',
    );
    assert.equal(
      (await api.send('GET', `${root}/namespaces/blue/instances/web`)).body.spec['running'],
      false,
    );
  });

  it('manages groups, including those of an identity provider', async () => {
    await run(admin, 'auth group add ops olga');
    await refuse(admin, 'auth group map ops SRE', /set spec.oidc/);
    const oidc = { issuerURL: 'https://127.0.0.1:1', clientID: 'muster', groupsClaim: 'groups' };
    await create(`${root}/clusters`, own('Cluster', 'cluster', { oidc }));
    await run(admin, 'auth group map ops SRE');
    assert.deepEqual(readRows(await run(admin, 'auth group list')), [
      'ops | olga | SRE | operator of the cluster',
      'system:masters | admin of the cluster',
    ]);
    await run(admin, 'auth group unmap ops SRE');
    const { body } = await api.send('GET', `${root}/clusters/cluster`);
    assert.deepEqual(body.spec, { oidc: { ...oidc, groupMappings: [] } });
  });

  it('lists who has a permission, and which permissions a user has', async () => {
    const withoutBinding = (row: string): string => row.replace(/ \| \S+-[0-9a-f]{10}/, '');
    const rowsOf = async (who: Muster, line: string) =>
      readRows(await run(who, line))
        .filter((row) => !row.includes('system:'))
        .map(withoutBinding);
    assert.deepEqual(await rowsOf(ann, 'auth who-can create pod/exec web -n blue'), [
      'group:ops | operator | the cluster | olga',
      'ann | manager | namespace blue',
      'https://idp#bob | operator | instance blue/web',
    ]);
    assert.deepEqual(await rowsOf(admin, 'auth what-can olga'), ['operator | the cluster | group:ops']);
    const rights = await rowsOf(admin, 'auth what-can https://idp#bob -o wide');
    assert(
      rights.includes('operator | instance blue/web | patch | instances/state named web'),
      rights.join('\n'),
    );
    await refuse(admin, 'auth who-can delete instanse', /unknown kind "instanse"/);
  });

  it("agrees with the authorizer's decisions", async () => {
    const users = {
      ann: [],
      olga: ['ops'],
      'https://idp#bob': [],
      'system:serviceaccount:red:ci': [],
      eve: [],
    };
    const questions = ['blue', 'red'].flatMap((namespace) =>
      [
        'get instances web',
        'delete instances web',
        'get instances db',
        'update restrictions default',
        'get networks lan',
      ].map((words) => ({ namespace, words: words.split(' ') })),
    );
    const allowed = [];
    for (const { namespace, words } of questions) {
      const [verb = '', resource = '', name = ''] = words;
      const { body } = await api.send(
        'GET',
        `${root}/namespaces/${namespace}/permissions?verb=${verb}&resource=${resource}&name=${name}`,
      );
      const told = (body.items as unknown as Permission[]).flatMap(({ subject, logins = [] }) => [
        subject.kind === 'ServiceAccount'
          ? `system:serviceaccount:${subject.namespace ?? ''}:${subject.name}`
          : subject.name,
        ...logins,
      ]);
      for (const [user, groups] of Object.entries(users)) {
        const resourceAttributes = {
          verb,
          resource,
          name,
          group: 'muster.dev',
          ...(resource !== 'networks' && { namespace }),
        };
        const review = { spec: { user, groups, resourceAttributes } };
        const { status } = (
          await api.send('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', review)
        ).body;
        assert.equal(
          told.includes(user),
          (status as { allowed: boolean }).allowed,
          `${user} ${words.join(' ')} ${namespace}`,
        );
        if (told.includes(user)) allowed.push(user);
      }
    }
    assert.equal(allowed.length, 14);
  });

  it('lists the permissions that a linked cluster has through its groups', async () => {
    await create(`${root}/clusterlinks`, own('ClusterLink', 'far', { groups: ['ops'] }));
    const { body } = await api.send('GET', `${root}/permissions?user=${linkUserName('far')}`);
    assert((body.items as unknown as Permission[]).some(({ role }) => role.name === 'muster:operator'));
  });

  it('reveals nothing about other namespaces to a tenant', async () => {
    const ask = (path: string) => api.send('GET', `${root}${path}`, undefined, as('ann'));
    for (const path of [
      '/permissions?user=olga',
      '/namespaces/red/permissions?verb=get&resource=instances',
      '/namespaces/blue/permissions?verb=get&resource=namespaces&name=red',
    ])
      assert.equal((await ask(path)).code, 403, path);
    const { code, text } = await ask('/namespaces/blue/permissions?user=system:serviceaccount:red:ci');
    assert.deepEqual([code, text.includes('"red"')], [200, false]);
  });

  it('revokes roles, also from a shared binding, and when their instance is deleted', async () => {
    const subjects = ['ann', 'eve'].map((name) => ({ kind: 'User', name }));
    const bindings = `${rbac}/namespaces/blue/rolebindings`;
    await create(bindings, {
      metadata: { name: 'team' },
      subjects,
      roleRef: { kind: 'ClusterRole', name: 'admin' },
    });
    await refuse(admin, 'auth revoke ann -n blue', /specify the role/);
    await run(admin, 'auth revoke ann manager -n blue');
    await refuse(admin, 'auth revoke ann manager -n blue', /no binding makes ann manager of namespace blue/);
    const codeOf = async (user: string) => (await api.send('GET', bindings, undefined, as(user))).code;
    assert.deepEqual([await codeOf('ann'), await codeOf('eve')], [403, 200]);
    await run(admin, 'auth group remove ops olga');
    assert.deepEqual((await api.send('GET', `${root}/identities/olga`)).body.spec, { groups: [] });
    // Its manager could ask for this, and would have the next instance of that name too.
    await api.send('DELETE', `${root}/namespaces/blue/instances/web?propagationPolicy=Orphan`);
    await eventually('end of its binding', 20_000, async () => {
      assert.deepEqual(
        (await api.send('GET', bindings)).body.items.map(({ metadata }) => metadata.name),
        ['team'],
      );
    });
  });
});
