import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, mkdir, readFile, readlink, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { WebSocket } from 'ws';

import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { clusterRoleBindings, clusterRoles, namespaces, roleBindings } from '../../../src/api/builtin.ts';
import {
  clusters,
  identities,
  instances,
  networks,
  restrictions,
} from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { takeOverLxdSocket } from '../../../src/cli/adopt/access.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createSelfSignedCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../src/membership/pki/keys.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { eventually } from '../../support/eventually.ts';
import { createLxdClient, startLxdMember, type LxdMember } from '../../support/lxd-api.ts';
import { lxdPrograms } from '../../support/old-hosts/old-programs.ts';

interface Login {
  readonly cert: string;
  readonly key: string;
}

interface Answer {
  readonly code: number;
  readonly cookie: string;
  readonly error?: string;
  readonly status?: { readonly token?: string };
  readonly metadata?: { readonly auth?: string };
}

const { signal } = new AbortController();
const rbacGroup = 'rbac.authorization.k8s.io';

describe("LXD's API: access", function () {
  this.timeout(120_000);
  let member: LxdMember;
  let address = '';
  let ca = '';

  before(async () => {
    member = await startLxdMember();
    address = (await member.cluster.config('n1')).address;
    ca = await readFile(path.join(member.cluster.dataDir('n1'), 'cluster.crt'), 'utf8');
    for (const name of ['web', 'db'])
      await member.api.create(
        namespaces,
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
        signal,
      );
  });
  after(() => member[Symbol.asyncDispose]());

  const lxc = (client: string, ...args: string[]): Promise<CommandResult> =>
    tryCommand(path.join(lxdPrograms, 'lxc'), args, {
      env: { LXD_DIR: member.directory, LXD_CONF: path.join(member.cluster.root, `lxc-${client}`) },
    });

  async function succeed(client: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await lxc(client, ...args);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  const issueToken = (name: string, ...args: string[]): Promise<string> =>
    succeed('admin', 'config', 'trust', 'add', '--quiet', '--name', name, ...args);

  async function ask(line: string, options: RequestOptions = {}, body?: object): Promise<Answer> {
    const [method, asked = ''] = line.split(' ');
    const sent = request(`https://${address}${asked}`, { method, ca, agent: false, ...options });
    sent.on('error', () => undefined).end(body && JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return {
      ...((await json(response)) as Answer),
      code: response.statusCode ?? 0,
      cookie: response.headers['set-cookie']?.[0]?.split(';')[0] ?? '',
    };
  }

  async function createLogin(): Promise<Login> {
    const key = createPrivateKeyPem();
    return { key, cert: await createSelfSignedCertificate(key, 'client', Date.now()) };
  }

  async function trust(name: string, projects: readonly string[]): Promise<Login> {
    const login = await createLogin();
    await member.call('POST', '/1.0/certificates', {
      name,
      certificate: login.cert,
      restricted: true,
      projects,
    });
    return login;
  }

  const authOf = async (options: RequestOptions): Promise<unknown> =>
    (await ask('GET /1.0', options)).metadata?.auth;

  it('is off on the HTTPS port until the Cluster enables it', async () => {
    assert.match((await ask('GET /1.0')).error ?? '', /set spec.lxdAPI.https/);
    assert.match((await lxc('admin', 'config', 'trust', 'add', '--name', 'early')).stderr, /isn't listening/);
    await eventually('the setting', 30_000, () =>
      member.api.mergePatch(
        clusters,
        { name: clusterName },
        { spec: { lxdAPI: { https: true } } },
        {},
        signal,
      ),
    );
    assert.equal(await authOf({}), 'untrusted');
  });

  it('lets an untrusted client do nothing but post a token', async () => {
    const login = await createLogin();
    assert.equal(await authOf(login), 'untrusted');
    for (const line of [
      'GET /1.0/certificates',
      'GET /1.0/events',
      'GET /1.0/operations/x/websocket?secret=y',
      'GET /1.0/instances',
      'PUT /1.0',
    ])
      assert.equal((await ask(line, login)).code, 403, line);
    const password = Buffer.from('{"secret":"wrong"}').toString('base64');
    for (const body of [{ certificate: login.cert }, { name: 'x', token: true }, { password }])
      assert.equal((await ask('POST /1.0/certificates', login, body)).code, 403);
    assert.equal((await ask('POST /1.0/certificates', login, { password: 'x'.repeat(70_000) })).code, 413);
  });

  it("accepts a certificate of the cluster's CA and a bearer token, but not the web page's cookie", async () => {
    const { certPem: cert, keyPem: key } = readKubeconfig(
      path.join(member.cluster.dataDir('n1'), 'admin.kubeconfig'),
    );
    assert.equal(await authOf({ cert, key }), 'trusted');
    const headers = { 'content-type': 'application/json' };
    const accounts = '/api/v1/namespaces/web/serviceaccounts';
    await ask(
      `POST ${accounts}`,
      { cert, key, headers },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'ci' } },
    );
    const order = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
    const token = (await ask(`POST ${accounts}/ci/token`, { cert, key, headers }, order)).status?.token ?? '';
    assert.equal(await authOf({ headers: { authorization: `Bearer ${token}` } }), 'trusted');
    const { cookie } = await ask('POST /ui/session', { headers }, { token });
    assert.equal((await ask('GET /apis', { headers: { cookie } })).code, 200);
    assert.equal(await authOf({ headers: { cookie } }), 'untrusted');
  });

  it('adds a remote with a token once, also after a restart', async () => {
    const token = await issueToken('Laptop 1');
    const { secret } = JSON.parse(Buffer.from(token, 'base64').toString()) as { secret: string };
    assert.ok(!JSON.stringify(await member.api.list(identities, {}, signal)).includes(secret));
    await member.cluster.stop('n1');
    process.env['MUSTER_LXD_GROUP'] = '4242';
    await member.cluster.start('n1', [], 'sim').finally(() => {
      delete process.env['MUSTER_LXD_GROUP'];
    });
    assert.match(await succeed('admin', 'config', 'trust', 'list-tokens'), /Laptop 1/);
    await succeed('laptop', 'remote', 'add', 'prod', token);
    assert.match(await succeed('laptop', 'info', 'prod:'), /auth_user_name: lxd-laptop-1|auth: trusted/);
    assert.match(await succeed('laptop', 'config', 'trust', 'list', 'prod:'), /Laptop 1/);
    assert.match((await lxc('second', 'remote', 'add', 'prod', token)).stderr, /wrong, used or expired/);
  });

  it('lets a client connect to every member with the same pinned certificate', async () => {
    const { cluster } = member;
    assert.equal((await cluster.join('n2', await cluster.token('n1', 'n2'))).code, 0);
    await cluster.start('n2', [], 'sim');
    const file = path.join(cluster.root, 'lxc-laptop/config.yml');
    await writeFile(
      file,
      (await readFile(file, 'utf8')).replace(address, (await cluster.config('n2')).address),
    );
    await eventually('the second member', 30_000, async () => {
      assert.match(await succeed('laptop', 'info', 'prod:'), /server_name: n2/);
    });
  });

  it('adds a remote by its address, with a restricted token as the password', async () => {
    const token = await issueToken('tenant', '--restricted', '--projects', 'web');
    await succeed('tenant', 'remote', 'add', 'prod', address, '--accept-certificate', '--password', token);
    assert.match(await succeed('tenant', 'project', 'list', 'prod:', '-f', 'csv'), /^web \(current\),.*$/);
    await succeed('tenant', 'list', 'prod:');
  });

  it('adds a remote with the trust password, which it never shows, and delays guesses', async () => {
    const guess = async (password: string) =>
      (await ask('POST /1.0/certificates', await createLogin(), { password })).code;
    assert.match((await lxc('admin', 'config', 'set', 'core.trust_password=short')).stderr, /at least 8/);
    await succeed('admin', 'config', 'set', 'core.trust_password=long enough');
    await succeed('admin', 'config', 'set', 'images.auto_update_interval=3');
    assert.equal(await succeed('admin', 'config', 'get', 'core.trust_password'), 'true');
    await succeed(
      'known',
      'remote',
      'add',
      'prod',
      address,
      '--accept-certificate',
      '--password',
      'long enough',
    );
    await succeed('known', 'cluster', 'list', 'prod:');
    await succeed('admin', 'config', 'unset', 'core.trust_password');
    const codes = [];
    while (codes.at(-1) !== 429 && codes.length < 8) codes.push(await guess('long enough'));
    assert.deepEqual([...new Set(codes)], [403, 429]);
  });

  it('restricts a client to a project whose name has a capital', async () => {
    await succeed('admin', 'project', 'create', 'Up');
    const token = await issueToken('upper', '--restricted', '--projects', 'Up');
    await succeed('upper', 'remote', 'add', 'prod', address, '--accept-certificate', '--password', token);
    assert.match(await succeed('upper', 'project', 'list', 'prod:', '-f', 'csv'), /^Up \(current\)/);
  });

  it('refuses a revoked and an expired token', async () => {
    const revoked = await issueToken('revoked');
    const expired = await issueToken('expired');
    await succeed('admin', 'config', 'trust', 'revoke-token', 'revoked');
    assert.equal(await member.api.get(identities, { name: 'lxd-revoked' }, signal), undefined);
    const spec = { trustToken: { expiresAt: '2020-01-01T00:00:00Z' } };
    await member.api.mergePatch(identities, { name: 'lxd-expired' }, { spec }, {}, signal);
    for (const password of [revoked, expired])
      assert.equal((await ask('POST /1.0/certificates', await createLogin(), { password })).code, 403);
  });

  it('gives a tenant the same rights below /1.0 as below /apis, and audits it by name and address', async () => {
    const login = await trust('alice', ['web']);
    const headers = { 'content-type': 'application/json' };
    const compare = async (lxd: string, own: string, code: number): Promise<void> => {
      assert.deepEqual([(await ask(lxd, login)).code, (await ask(own, login)).code], [code, code], lxd);
    };
    const base = '/apis/muster.dev/v1alpha1';
    for (const [project, code] of [
      ['web', 200],
      ['db', 403],
      ['default', 403],
    ] as const)
      for (const kind of ['instances', 'profiles'])
        await compare(
          `GET /1.0/${kind}?project=${project}`,
          `GET ${base}/namespaces/${project}/${kind}`,
          code,
        );
    await compare('GET /1.0/certificates', `GET ${base}/identities`, 403);
    const write = async (line: string, body: object): Promise<number> =>
      (await ask(line, { ...login, headers }, body)).code;
    assert.equal(await write('POST /1.0/profiles?project=web', { name: 'small' }), 201);
    assert.equal(await write('POST /1.0/profiles?project=db', { name: 'small' }), 403);
    assert.equal(await write('POST /1.0/certificates', { name: 'more', token: true }), 403);
    assert.equal(await write('PATCH /1.0', { config: { 'cluster.max_standby': '1' } }), 403);
    await eventually('the audit log', 10_000, async () => {
      const log = await readFile(path.join(member.cluster.dataDir('n1'), 'audit/audit.log'), 'utf8');
      const line = log
        .split('\n')
        .find((one) => one.includes('/namespaces/web/profiles') && one.includes('"small"'));
      assert.match(line ?? '', /"username":"lxd-alice".*"sourceIPs":\["127.0.0.1"\]/);
    });
  });

  it('lists for a tenant only its projects, and the networks and pools that it may use', async () => {
    const { apiVersion } = networks;
    for (const name of ['one', 'two', 'foreign']) {
      await member.call('POST', '/1.0/projects', { name });
      const devices = { root: { type: 'disk', path: '/', pool: 'local' } };
      await member.call('POST', `/1.0/profiles?project=${name}`, { name: 'rooted', devices });
      await member.call('POST', `/1.0/network-acls?project=${name}`, { name: 'rules' });
      await member.call('POST', `/1.0/storage-pools/local/volumes?project=${name}`, {
        name: `data-${name}`,
        type: 'custom',
      });
    }
    for (const [name, admitted] of Object.entries({
      open: undefined,
      second: ['two'],
      theirs: ['foreign'],
      unlisted: ['one'],
    }))
      await member.api.create(
        networks,
        {
          apiVersion,
          kind: 'Network',
          metadata: { name },
          spec: { type: 'bridge', ...(admitted && { namespaces: admitted }) },
        },
        signal,
      );
    await member.call('POST', '/1.0/storage-pools', { name: 'fast', driver: 'dir' });
    const spec = { networks: ['open', 'theirs'], pools: ['local'] };
    await member.api.create(
      restrictions,
      { apiVersion, kind: 'Restriction', metadata: { namespace: 'one', name: 'default' }, spec },
      signal,
    );
    const login = await trust('lister', ['one', 'two']);
    const read = async (asked: string): Promise<unknown> => {
      const { code, metadata } = await ask(`GET /1.0/${asked}`, login);
      return code === 200 ? metadata : code;
    };
    const inOwn = (...paths: string[]): string[] =>
      ['one', 'two'].flatMap((name) => paths.map((one) => `/1.0/${one.replace('*', name)}?project=${name}`));
    const hidden = { description: '', status: 'Created', config: {}, locations: [] };
    const used = [
      ...inOwn('profiles/default', 'profiles/rooted'),
      ...inOwn('storage-pools/local/volumes/custom/data-*'),
    ];
    const local = { ...hidden, name: 'local', driver: 'dir', used_by: used };
    const expected = {
      'networks?project=one': ['/1.0/networks/open'],
      'networks?project=two': ['/1.0/networks/open', '/1.0/networks/second'],
      networks: ['/1.0/networks/open', '/1.0/networks/second'],
      'networks?project=one&all-projects=true': ['/1.0/networks/open', '/1.0/networks/second'],
      'networks?project=foreign': 403,
      'networks/open?project=one': {
        ...hidden,
        name: 'open',
        project: 'default',
        type: 'bridge',
        managed: true,
        used_by: [],
      },
      'networks?recursion=1&filter=config.ipv4.nat+eq+true': [],
      'networks/theirs?project=one': 404,
      'networks/absent?project=one': 404,
      'storage-pools?project=one&recursion=1': [local],
      'storage-pools/local?project=one&target=n1': local,
      'storage-pools?project=two': ['/1.0/storage-pools/fast', '/1.0/storage-pools/local'],
      'storage-pools/fast?project=one': 404,
      'storage-pools?project=foreign': 403,
      'storage-pools/local/volumes?all-projects=true': inOwn('storage-pools/local/volumes/custom/data-*'),
      'profiles?all-projects=true&filter=name+eq+rooted': inOwn('profiles/rooted'),
      'network-acls?all-projects=true': inOwn('network-acls/rules'),
      'images?all-projects=true': [],
    };
    await eventually('the networks', 20_000, async () => {
      for (const [asked, want] of Object.entries(expected)) assert.deepEqual(await read(asked), want, asked);
    });

    const events = new WebSocket(`wss://${address}/1.0/events?all-projects=true&type=lifecycle`, {
      ca,
      ...login,
    });
    const sources = new Set<string>();
    events.on('message', (data: Buffer) =>
      sources.add((JSON.parse(data.toString()) as { project: string }).project),
    );
    await once(events, 'open');
    let round = 0;
    // The watches start after the websocket has opened.
    await eventually('events of both projects', 20_000, async () => {
      round += 1;
      for (const namespace of ['foreign', 'one', 'two']) {
        const instance = {
          metadata: { namespace, name: `in-${namespace}-${round}` },
          spec: { image: 'absent', running: false },
        };
        await member.api.create(instances, { apiVersion, kind: 'Instance', ...instance }, signal);
      }
      assert.deepEqual([...sources].sort(), ['one', 'two']);
    }).finally(() => events.terminate());

    const token = await issueToken('lists', '--restricted', '--projects', 'one');
    await succeed('lists', 'remote', 'add', 'prod', address, '--accept-certificate', '--password', token);
    const list = async (...args: string[]): Promise<string[]> => {
      const lines = (await succeed('lists', ...args, 'prod:', '-f', 'csv')).split('\n');
      return [...new Set(lines.map((line) => line.split(',')[0] ?? ''))];
    };
    assert.deepEqual(await list('list', '--all-projects'), ['one']);
    assert.deepEqual(await list('network', 'list'), ['open']);
    assert.deepEqual(await list('storage', 'list'), ['local']);
  });

  it('changes and removes a certificate with its bindings', async () => {
    const login = await trust('bob', ['web']);
    const all = await member.call<{ name: string; fingerprint: string }[]>(
      'GET',
      '/1.0/certificates?recursion=1',
    );
    const place = `/1.0/certificates/${all.find(({ name }) => name === 'bob')?.fingerprint.slice(0, 12) ?? ''}`;
    const shown = await member.call<object>('GET', place);
    await assert.rejects(member.call('PUT', place, { ...shown, projects: ['db', 'missing'] }), /404/);
    assert.deepEqual(await member.call('GET', place), shown);
    await member.call('PUT', place, { ...shown, projects: ['db'] });
    assert.deepEqual(await member.call('GET', place), { ...shown, projects: ['db'] });
    await assert.rejects(
      member.call('POST', '/1.0/certificates', { certificate: login.cert }),
      /409 Certificate already/,
    );
    await assert.rejects(
      member.call('POST', '/1.0/certificates', { certificate: login.cert + login.key }),
      /400 Invalid/,
    );
    await member.call('PATCH', place, { restricted: false });
    assert.equal((await ask('GET /1.0/certificates', login)).code, 200);
    await member.call('DELETE', place);
    assert.equal(await authOf(login), 'untrusted');
    assert.equal(
      await member.api.get(roleBindings, { namespace: 'db', name: 'lxd-client:lxd-bob' }, signal),
      undefined,
    );
  });

  it('does not connect to a server that a tenant names', async () => {
    const login = await trust('puller', ['web']);
    const source = {
      type: 'image',
      protocol: 'lxd',
      server: `https://${address}`,
      certificate: ca,
      fingerprint: 'a'.repeat(64),
    };
    const { metadata } = await ask(
      'POST /1.0/images?project=web',
      { ...login, headers: { 'content-type': 'application/json' } },
      { source },
    );
    const ended = await ask(`GET /1.0/operations/${String(valueAt(metadata, ['id']))}/wait`, login);
    assert.match(JSON.stringify(ended), /Only an administrator can pull/);
  });

  it('grants no permissions beyond those that the caller may grant', async () => {
    const login = await trust('carol', ['web']);
    const apiVersion = clusterRoles.apiVersion;
    const metadata = { name: 'enroller' };
    const rules = [
      { apiGroups: ['muster.dev'], resources: ['identities'], verbs: ['*'] },
      { apiGroups: [rbacGroup], resources: ['rolebindings'], verbs: ['create', 'patch', 'list', 'delete'] },
      { apiGroups: [''], resources: ['users'], verbs: ['impersonate'] },
    ];
    await member.api.create(clusterRoles, { apiVersion, kind: 'ClusterRole', metadata, rules }, signal);
    const roleRef = { apiGroup: rbacGroup, kind: 'ClusterRole', name: 'enroller' } as const;
    const subjects = [{ kind: 'User' as const, name: 'lxd-carol' }];
    await member.api.create(
      clusterRoleBindings,
      { apiVersion, kind: 'ClusterRoleBinding', metadata, roleRef, subjects },
      signal,
    );
    const add = async (name: string, rights: object): Promise<number> =>
      (await ask('POST /1.0/certificates', login, { name, token: true, ...rights })).code;
    assert.equal(await add('root', {}), 403);
    assert.equal(await add('wider', { restricted: true, projects: ['web', 'db'] }), 403);
    assert.equal(await member.api.get(identities, { name: 'lxd-wider' }, signal), undefined);
    assert.equal(await add('same', { restricted: true, projects: ['web'] }), 202);
    const options = { ...login, headers: { 'content-type': 'application/merge-patch+json' } };
    for (const spec of [
      { certificates: [{ certificate: (await createLogin()).cert }] },
      { trustToken: { expiresAt: '2099-01-01T00:00:00Z', sha256: 'a'.repeat(64) } },
    ])
      assert.equal(
        (await ask('PATCH /apis/muster.dev/v1alpha1/identities/lxd-laptop-1', options, { spec })).code,
        403,
      );
  });

  it("refuses another site's page, accepts pylxd's origin, and closes the websocket of a deleted Identity", async () => {
    const login = await trust('dave', ['web']);
    for (const headers of [{ origin: 'https://other.example' }, { 'sec-fetch-site': 'cross-site' }])
      assert.equal((await ask('GET /1.0', { ...login, headers })).code, 403);
    const socket = new WebSocket(`wss://${address}/1.0/events?project=web`, {
      ...login,
      ca,
      origin: `wss://${address}`,
    });
    await once(socket, 'open');
    const closed = once(socket, 'close');
    await member.api.delete(identities, { name: 'lxd-dave' }, {}, signal);
    assert.equal(await authOf(login), 'untrusted');
    await closed;
  });

  it('gives only one Unix group access to the socket', async () => {
    const dataDir = member.cluster.dataDir('n1');
    await chmod(member.cluster.root, 0o711);
    const runAs = (gid: number, script: string, file: string): Promise<CommandResult> =>
      tryCommand('setpriv', ['--reuid=4242', `--regid=${gid}`, '--clear-groups', 'sh', '-c', script, file]);
    const file = path.join(member.directory, 'unix.socket');
    assert.equal((await runAs(4242, 'test -w "$0"', file)).code, 0);
    assert.equal((await runAs(4243, 'test -w "$0"', file)).code, 1);
    for (const secret of ['.', 'cluster.key', 'admin.kubeconfig'])
      assert.equal((await runAs(4242, 'test -r "$0"', path.join(dataDir, secret))).code, 1);
  });

  it('links an old socket path, unless a server still listens there', async () => {
    const old = path.join(member.cluster.root, 'old');
    const to = path.join(member.directory, 'unix.socket');
    await assert.rejects(
      takeOverLxdSocket(path.join(member.cluster.dataDir('n2'), 'lxd'), { to }),
      /is in use/,
    );
    await mkdir(old);
    await takeOverLxdSocket(old, { to });
    assert.equal((await createLxdClient(path.join(old, 'unix.socket')).send('GET', '/1.0')).code, 200);
    await takeOverLxdSocket(old, { to, undo: true });
    await assert.rejects(readlink(path.join(old, 'unix.socket')));
  });
});
