import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:https';
import { mkdtemp, rm } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { createKubectl, type Kubectl } from '../../support/clients/run-kubectl.ts';
import { eventually } from '../../support/eventually.ts';

const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';

describe('apiserver: bearer tokens', function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let admin: TestClient;
  let stranger: TestClient;
  let directory = '';
  let kubectl: Kubectl;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    stranger = createTestClient(server.url, { caPem: server.pki.caPem });
    directory = await mkdtemp(path.join(tmpdir(), 'muster-tokens-'));
    kubectl = createKubectl(directory, server.url, server.adminTls);
  });
  after(async () => {
    await Promise.all([admin.close(), stranger.close()]);
    await server.close();
    await rm(directory, { recursive: true, force: true });
  });

  async function run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await kubectl.run(args);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  async function whoIs(token: string): Promise<unknown> {
    const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
    const answer = await stranger.send('POST', reviews, body, { authorization: `Bearer ${token}` });
    return answer.code === 201 ? (answer.body.status as { userInfo: unknown }).userInfo : answer.code;
  }

  it('gives every namespace a default ServiceAccount', async () => {
    await run('create', 'namespace', 'apps');
    await eventually('the default ServiceAccount', 10_000, () => run('get', 'sa', 'default', '-n', 'apps'));
  });

  it('issues a token with kubectl, and authenticates its bearer', async () => {
    await run('create', 'serviceaccount', 'bot');
    const uid = await run('get', 'sa', 'bot', '-o', 'jsonpath={.metadata.uid}');
    const token = await run('create', 'token', 'bot', '--duration', '30m');
    assert.deepEqual(await whoIs(token), {
      username: 'system:serviceaccount:default:bot',
      uid,
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
    });
    const claims = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as {
      exp: number;
      iat: number;
    };
    assert.equal(claims.exp - claims.iat, 1_800);
  });

  it('gives a ServiceAccount only the permissions that are bound to it', async () => {
    await run('create', 'rolebinding', 'bot', '--clusterrole=view', '--serviceaccount=default:bot');
    const token = await run('create', 'token', 'bot');
    const get = async (namespace: string) => {
      const url = `/apis/muster.dev/v1alpha1/namespaces/${namespace}/instances`;
      return (await stranger.send('GET', url, undefined, { authorization: `Bearer ${token}` })).code;
    };
    assert.deepEqual([await get('default'), await get('apps')], [200, 403]);
  });

  it('refuses invalid tokens', async () => {
    const token = await run('create', 'token', 'bot');
    const [head, body, signature = ''] = token.split('.');
    const forged = [head, body, `${signature.slice(0, -2)}AA`].join('.');
    const none = Buffer.from('{"alg":"none"}').toString('base64url');
    const codes = [];
    for (const bad of [forged, `${none}.${body ?? ''}.`, 'rubbish', 'a.b.c']) codes.push(await whoIs(bad));
    assert.deepEqual(codes, [401, 401, 401, 401]);
    const basic = await stranger.send('GET', '/livez', undefined, { authorization: 'Basic YTpi' });
    assert.equal(basic.code, 401);
  });

  it('refuses a lifetime that is too short, and names the field', async () => {
    const { code, stderr } = await kubectl.run(['create', 'token', 'bot', '--duration', '1m']);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /spec\.expirationSeconds: Invalid value: 60: may not specify a duration less than 10/,
    );
  });

  it('revokes the tokens of a deleted ServiceAccount, also if it is recreated', async () => {
    await run('create', 'serviceaccount', 'passing');
    const token = await run('create', 'token', 'passing');
    assert.notEqual(await whoIs(token), 401);
    await run('delete', 'serviceaccount', 'passing');
    assert.equal(await whoIs(token), 401);
    await run('create', 'serviceaccount', 'passing');
    assert.equal(await whoIs(token), 401);
  });

  it('binds a token to a Secret', async () => {
    await run('create', 'secret', 'generic', 'lease', '--from-literal=a=b');
    const token = await run(
      'create',
      'token',
      'bot',
      '--bound-object-kind=Secret',
      '--bound-object-name=lease',
    );
    assert.notEqual(await whoIs(token), 401);
    await run('delete', 'secret', 'lease');
    assert.equal(await whoIs(token), 401);
  });

  describe('non-expiring ServiceAccount tokens in a Secret', () => {
    const secret = (
      account: string,
    ): string => `{apiVersion: v1, kind: Secret, metadata: {name: ${account}-token,
      annotations: {kubernetes.io/service-account.name: ${account}}}, type: kubernetes.io/service-account-token}`;
    const account = (name: string): string =>
      `{apiVersion: v1, kind: ServiceAccount, metadata: {name: ${name}}}`;

    async function apply(...documents: readonly string[]): Promise<void> {
      const { code, stderr } = await kubectl.run(['apply', '-f', '-'], documents.join('\n---\n'));
      assert.equal(code, 0, stderr);
    }

    async function read(name: string, key: string): Promise<string> {
      const path = `jsonpath={.data.${key.replace('.', String.raw`\.`)}}`;
      return Buffer.from(await run('get', 'secret', name, '-o', path), 'base64').toString();
    }

    function readToken(name: string, other = ''): Promise<string> {
      return eventually(`the token of ${name}`, 10_000, async () => {
        const token = await read(name, 'token');
        assert(token !== '' && token !== other);
        return token;
      });
    }

    const isGone = (name: string): Promise<unknown> =>
      eventually(`the end of ${name}`, 10_000, async () => {
        assert.match((await kubectl.run(['get', 'secret', name])).stderr, /NotFound/);
      });

    it('fills the Secret that was applied with its ServiceAccount', async () => {
      await apply(account('deployer'), secret('deployer'));
      const token = await readToken('deployer-token');
      const uid = await run('get', 'sa', 'deployer', '-o', 'jsonpath={.metadata.uid}');
      const user = (await whoIs(token)) as { username: string; uid: string };
      assert.deepEqual([user.username, user.uid], ['system:serviceaccount:default:deployer', uid]);
      assert.equal(await read('deployer-token', 'ca.crt'), server.pki.caPem);
      assert.equal(await read('deployer-token', 'namespace'), 'default');
      const annotated = String.raw`jsonpath={.metadata.annotations.kubernetes\.io/service-account\.uid}`;
      assert.equal(await run('get', 'secret', 'deployer-token', '-o', annotated), uid);
      await apply(account('deployer'), secret('deployer'));
      assert.equal(await read('deployer-token', 'token'), token);
    });

    it('replaces a token that is removed from its Secret', async () => {
      const leaked = await readToken('deployer-token');
      await run('patch', 'secret', 'deployer-token', '--type=merge', '-p', '{"data":{"token":null}}');
      assert.equal(await whoIs(leaked), 401);
      assert.notEqual(await whoIs(await readToken('deployer-token', leaked)), 401);
    });

    it('revokes the token with its Secret, and deletes both with their ServiceAccount', async () => {
      await apply(account('leaver'), secret('leaver'));
      const first = await readToken('leaver-token');
      await run('delete', 'secret', 'leaver-token');
      assert.equal(await whoIs(first), 401);
      await apply(secret('leaver'));
      const second = await readToken('leaver-token');
      assert.deepEqual([await whoIs(first), (await whoIs(second)) === 401], [401, false]);
      await run('delete', 'sa', 'leaver');
      assert.equal(await whoIs(second), 401);
      await isGone('leaver-token');
    });

    it('replaces the token when its Secret names another ServiceAccount', async () => {
      await apply(account('first'), account('second'), secret('first'));
      const former = await readToken('first-token');
      const annotations = {
        'kubernetes.io/service-account.name': 'second',
        'kubernetes.io/service-account.uid': null,
      };
      await run(
        'patch',
        'secret',
        'first-token',
        '--type=merge',
        '-p',
        JSON.stringify({ metadata: { annotations } }),
      );
      const { username } = (await whoIs(await readToken('first-token', former))) as { username: string };
      assert.equal(username, 'system:serviceaccount:default:second');
    });

    it('deletes a token Secret whose ServiceAccount is missing, unless it is declared, and refuses one that names none', async () => {
      await apply(secret('late'));
      assert.equal((await kubectl.run(['create', '-f', '-'], secret('nobody'))).code, 0);
      await isGone('nobody-token');
      await apply(account('late'));
      assert.notEqual(await whoIs(await readToken('late-token')), 401);
      const nameless =
        '{apiVersion: v1, kind: Secret, metadata: {name: x}, type: kubernetes.io/service-account-token}';
      const { stderr } = await kubectl.run(['apply', '-f', '-'], nameless);
      assert.match(stderr, /metadata\.annotations\[kubernetes\.io\/service-account\.name\]: Required value/);
    });
  });

  it('issues no ServiceAccount token to a user who may only write Secrets', async () => {
    await run('create', 'rolebinding', 'ed', '--clusterrole=edit', '--user=ed');
    const secret = (type: string): string => `{apiVersion: v1, kind: Secret, metadata: {name: eds,
      annotations: {kubernetes.io/service-account.name: bot}}, type: ${type}}`;
    const create = (type: string) => kubectl.run(['create', '--as=ed', '-f', '-'], secret(type));
    const { stderr } = await create('kubernetes.io/service-account-token');
    assert.match(
      stderr,
      /serviceaccounts "bot" is forbidden: User "ed" cannot create resource "serviceaccounts\/token"/,
    );
    assert.equal((await create('Opaque')).code, 0);
  });

  it('answers a TokenReview without echoing the token', async () => {
    const token = await run('create', 'token', 'bot', '--audience', 'elsewhere');
    assert.equal(await whoIs(token), 401);
    const review = (audiences: readonly string[]) =>
      admin.send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenReview',
        spec: { token, audiences },
      });
    const good = await review(['elsewhere']);
    assert.equal((good.body.status as { authenticated: boolean }).authenticated, true, good.text);
    assert.equal(good.text.includes(token), false);
    const bad = await review(['nowhere']);
    assert.equal((bad.body.status as { authenticated: boolean }).authenticated, false, bad.text);
  });

  describe('tokens of an OIDC identity provider', () => {
    let provider: Server;
    let issuer = '';
    let key: Awaited<ReturnType<typeof generateKeyPair>>['privateKey'];
    const pathsAsked: string[] = [];

    before(async () => {
      const { publicKey, privateKey } = await generateKeyPair('ES256');
      key = privateKey;
      const jwk = { ...(await exportJWK(publicKey)), kid: 'one', alg: 'ES256' };
      const { certPem, keyPem } = await server.pki.issueMember('provider');
      provider = createServer({ cert: certPem, key: keyPem }, (request, response) => {
        pathsAsked.push(request.url ?? '');
        const isKeys = request.url === '/keys';
        response.end(JSON.stringify(isKeys ? { keys: [jwk] } : { issuer, jwks_uri: `${issuer}/keys` }));
      });
      await new Promise<void>((resolve) => provider.listen(0, '127.0.0.1', resolve));
      issuer = `https://127.0.0.1:${(provider.address() as AddressInfo).port}`;
      const oidc = {
        issuerURL: issuer,
        clientID: 'muster',
        caBundle: server.pki.caPem,
        usernameClaim: 'email',
        groupsClaim: 'groups',
        groupsPrefix: 'idp:',
        groupMappings: [{ providerGroup: 'Web Team', groups: ['web', 'staff'] }],
      };
      const cluster = { apiVersion: 'muster.dev/v1alpha1', kind: 'Cluster', metadata: { name: 'cluster' } };
      const { code, text } = await admin.send('POST', '/apis/muster.dev/v1alpha1/clusters', {
        ...cluster,
        spec: { oidc },
      });
      assert.equal(code, 201, text);
    });
    after(() => {
      provider.closeAllConnections();
      provider.close();
    });

    function issue(claims: object, { audience = 'muster', lifetime = '5m', from = issuer } = {}) {
      return new SignJWT({ email: 'ann@example.org', email_verified: true, groups: ['ops'], ...claims })
        .setProtectedHeader({ alg: 'ES256', kid: 'one' })
        .setIssuer(from)
        .setAudience(audience)
        .setExpirationTime(lifetime)
        .sign(key);
    }

    it('authenticates an OIDC user, and queries the provider once', async () => {
      for (let count = 0; count < 3; count += 1) {
        assert.deepEqual(await whoIs(await issue({})), {
          username: 'ann@example.org',
          groups: ['idp:ops', 'system:authenticated'],
        });
      }
      assert.deepEqual(pathsAsked, ['/.well-known/openid-configuration', '/keys']);
    });

    it("maps the provider's groups to cluster groups, but never to system groups", async () => {
      assert.deepEqual(await whoIs(await issue({ groups: ['Web Team', 7, 'web'] })), {
        username: 'ann@example.org',
        groups: ['idp:Web Team', 'idp:web', 'web', 'staff', 'system:authenticated'],
      });
      const map = (groups: readonly string[]) =>
        admin.send(
          'PATCH',
          '/apis/muster.dev/v1alpha1/clusters/cluster',
          { spec: { oidc: { groupMappings: [{ providerGroup: 'Web Team', groups }] } } },
          { 'content-type': 'application/merge-patch+json' },
        );
      assert.equal((await map(['system:masters'])).code, 422);
      const token = await issue({ groups: 'Web Team' });
      assert.equal((await map([])).code, 200);
      assert.deepEqual(await whoIs(token), {
        username: 'ann@example.org',
        groups: ['idp:Web Team', 'system:authenticated'],
      });
    });

    it('refuses a token that is forged or for another audience', async () => {
      const bad = [
        await issue({}, { audience: 'somebody else' }),
        await issue({}, { lifetime: '-1m' }),
        await issue({}, { from: 'https://other.example.org' }),
        ...(await Promise.all([false, 'false', 0, null, ''].map((one) => issue({ email_verified: one })))),
        await issue({ email: 'system:admin' }),
        await issue({ email: '' }),
      ];
      const codes = [];
      for (const token of bad) codes.push(await whoIs(token));
      assert.deepEqual(
        codes,
        bad.map(() => 401),
      );
    });

    it('accepts other credentials while the provider is down', async () => {
      provider.closeAllConnections();
      provider.close();
      await patchIssuer('https://127.0.0.1:1');
      assert.equal(await whoIs(await issue({}, { from: 'https://127.0.0.1:1' })), 401);
      const token = await run('create', 'token', 'bot');
      assert.notEqual(await whoIs(token), 401);
    });

    async function patchIssuer(issuerURL: string): Promise<void> {
      const headers = { 'content-type': 'application/merge-patch+json' };
      const patch = { spec: { oidc: { issuerURL } } };
      const { code } = await admin.send(
        'PATCH',
        '/apis/muster.dev/v1alpha1/clusters/cluster',
        patch,
        headers,
      );
      assert.equal(code, 200);
    }
  });
});
