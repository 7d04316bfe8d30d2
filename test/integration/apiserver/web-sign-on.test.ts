import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { cookieOf, musterPath, startWebBench, type WebBench } from '../../support/apiserver/web-bench.ts';

const merge = { 'content-type': 'application/merge-patch+json' };

describe('apiserver: single sign-on to the web page', function () {
  this.timeout(60_000);
  let bench: WebBench;
  let provider: Server;
  /** By the code that the provider has given out. */
  const granted = new Map<string, { readonly asked: URLSearchParams; readonly claims: object }>();
  const client: { secret: string | null } = { secret: null };

  before(async () => {
    bench = await startWebBench();
    const { publicKey, privateKey } = await generateKeyPair('ES256');
    const keys = [{ ...(await exportJWK(publicKey)), alg: 'ES256' }];
    const { certPem, keyPem } = await bench.server.pki.issueMember('provider');
    provider = createServer({ cert: certPem, key: keyPem }).listen(0, '127.0.0.1');
    await once(provider, 'listening');
    const issuer = `https://127.0.0.1:${(provider.address() as AddressInfo).port}`;
    const redeem = async (form: URLSearchParams): Promise<object> => {
      if (form.get('client_secret') !== client.secret) return { error: 'invalid_client' };
      const { asked, claims } = granted.get(form.get('code') ?? '') ?? {};
      granted.delete(form.get('code') ?? '');
      const challenge = createHash('sha256')
        .update(form.get('code_verifier') ?? '')
        .digest('base64url');
      if (
        asked?.get('code_challenge') !== challenge ||
        asked.get('redirect_uri') !== form.get('redirect_uri')
      )
        return { error: 'invalid_grant' };
      const said = {
        iss: issuer,
        aud: 'muster',
        nonce: asked.get('nonce'),
        email: 'ann@example.org',
        groups: ['ops'],
      };
      const token = new SignJWT({ ...said, ...claims })
        .setProtectedHeader({ alg: 'ES256' })
        .setExpirationTime('5m');
      return { id_token: await token.sign(privateKey) };
    };
    const endpoints = { authorization_endpoint: `${issuer}/auth`, token_endpoint: `${issuer}/token` };
    provider.on('request', (request, response) => {
      void text(request).then(async (body) => {
        const fixed =
          request.url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys`, ...endpoints };
        response.end(
          JSON.stringify(request.url === '/token' ? await redeem(new URLSearchParams(body)) : fixed),
        );
      });
    });
    const oidc = { issuerURL: issuer, clientID: 'muster', caBundle: bench.server.pki.caPem };
    await bench.admin.send('POST', `${musterPath}/clusters`, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: { oidc: { ...oidc, usernameClaim: 'email', groupsClaim: 'groups' } },
    });
  });
  after(async () => {
    provider.close().closeAllConnections();
    await bench.close();
  });

  async function begin(next = '/ui/members?a=b', claims = {}) {
    const started = await bench.browser.send('GET', `/ui/oidc/start?next=${encodeURIComponent(next)}`);
    const asked = new URL(String(started.headers['location'])).searchParams;
    const code = randomUUID();
    granted.set(code, { asked, claims });
    assert.match(String(started.headers['set-cookie']), /SameSite=Lax/);
    return { cookie: cookieOf(started), state: asked.get('state') ?? '', code };
  }

  async function finish({ cookie, ...query }: Record<string, string>) {
    const path = `/ui/oidc/callback?${new URLSearchParams(query).toString()}`;
    const answer = await bench.browser.send('GET', path, undefined, {
      cookie: cookie ?? '',
      'sec-fetch-site': 'cross-site',
    });
    return { answer, location: decodeURIComponent(String(answer.headers['location'])) };
  }

  it('redirects back to the requested page, and never to another site', async () => {
    assert.equal((await finish(await begin())).location, '/ui/members?a=b');
    for (const next of [
      '//other.example/ui/',
      'https://other.example/ui/a',
      '/ui/../api',
      '/\\other.example/ui/a',
    ])
      assert.equal((await finish(await begin(next))).location, '/ui/', next);
  });

  it('refuses a response for another sign-in attempt or another cluster', async () => {
    const own = await begin();
    const other = await begin();
    const used = await begin();
    await finish(used);
    for (const [back, want] of [
      [{ ...other, cookie: '' }, /started in another browser/],
      [{ ...other, cookie: own.cookie }, /started in another browser/],
      [{ ...own, code: other.code }, /sign-on failed/],
      [used, /sign-on failed/],
      [
        { cookie: own.cookie, state: own.state, error: 'access_denied' },
        /refused the sign-in: access_denied/,
      ],
      [await begin('/ui/', { nonce: 'other' }), /sign-on failed/],
      [await begin('/ui/', { aud: 'other' }), /sign-on failed/],
      [await begin('/ui/', { groups: ['system:masters'] }), /sign-on failed/],
    ] as const) {
      const { answer, location } = await finish(back);
      assert.match(location, /^\/ui\/login#error=/);
      assert.match(location, want);
      assert.doesNotMatch(String(answer.headers['set-cookie']), /__Host-muster=/);
    }
  });

  it('sends the client secret of the Secret that the settings name', async () => {
    const name = (clientSecretName: string | null) =>
      bench.admin.send(
        'PATCH',
        `${musterPath}/clusters/cluster`,
        { spec: { oidc: { clientSecretName } } },
        merge,
      );
    const signOn = async (): Promise<string> => (await finish(await begin('/ui/'))).location;
    await name('idp');
    assert.match(await signOn(), /sign-on failed/, 'the Secret is missing');
    const secret = { metadata: { name: 'idp' }, stringData: { clientSecret: 'hunter2\n' } };
    const { code, text: said } = await bench.admin.send(
      'POST',
      '/api/v1/namespaces/muster-system/secrets',
      secret,
    );
    assert.equal(code, 201, said);
    client.secret = 'hunter2';
    assert.equal(await signOn(), '/ui/');
    await name(null);
    assert.match(await signOn(), /sign-on failed/);
    client.secret = null;
  });

  it("keeps a session for twelve hours, beyond the ID token's expiry, and applies changed OIDC settings", async () => {
    const cookie = cookieOf((await finish(await begin())).answer);
    const groups = async () => (await bench.stateOf(cookie)).user?.groups;
    const change = (oidc: object) =>
      bench.admin.send('PATCH', `${musterPath}/clusters/cluster`, { spec: { oidc } }, merge);
    bench.time.aheadMs = 11 * 3_600_000;
    assert.deepEqual(await groups(), ['ops', 'system:authenticated']);
    await change({ groupsPrefix: 'idp:' });
    assert.deepEqual(await groups(), ['idp:ops', 'system:authenticated']);
    bench.time.aheadMs = 12 * 3_600_000 + 1_000;
    assert.equal(await groups(), undefined);
    bench.time.aheadMs = 0;
    const later = cookieOf((await finish(await begin())).answer);
    await change({ clientID: 'other' });
    assert.equal((await bench.stateOf(later)).user, undefined);
  });
});
