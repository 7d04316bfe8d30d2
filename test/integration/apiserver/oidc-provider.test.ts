import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT, type JWTPayload } from 'jose';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { discoverProvider } from '../../../src/apiserver/authn/oidc-provider.ts';
import { createOidcIssuer, type OidcIssuer } from '../../../src/apiserver/authn/oidc.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createTestPki } from '../../support/certificates.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const minuteMs = 60_000;
const pairs = { old: await generateKeyPair('ES256'), new: await generateKeyPair('ES256') };
const publish = async (kid: keyof typeof pairs) => ({
  keys: [{ ...(await exportJWK(pairs[kid].publicKey)), kid }],
});

type Reply = readonly [status: number, body: unknown];

describe('apiserver: an OIDC provider', () => {
  let server: Server;
  let settings: { readonly issuerURL: string; readonly clientID: string; readonly caBundle: string };
  let clock: FakeClock;
  let oidc: OidcIssuer;
  let configuration: object;
  /** By path. The connection of any other request is cut. */
  let routes: Record<string, (form: URLSearchParams, authorization: string | undefined) => Reply>;
  let asked: string[];

  before(async () => {
    const pki = await createTestPki();
    const { certPem, keyPem } = await pki.issueMember('provider');
    server = createServer({ cert: certPem, key: keyPem }, (request, response) => {
      void text(request).then((form) => {
        const { url = '', headers } = request;
        asked.push(url);
        const [status, body] = routes[url]?.(new URLSearchParams(form), headers.authorization) ?? [];
        if (status === undefined) response.destroy();
        else response.writeHead(status).end(JSON.stringify(body));
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const issuerURL = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    settings = { issuerURL, clientID: 'muster', caBundle: pki.caPem };
  });
  beforeEach(async () => {
    const { issuerURL: issuer } = settings;
    [clock, asked] = [new FakeClock(), []];
    configuration = { issuer, jwks_uri: `${issuer}/keys`, token_endpoint: `${issuer}/token` };
    routes = { '/.well-known/openid-configuration': () => [200, configuration] };
    serveKeys(await publish('old'));
    oidc = createOidcIssuer({ settings: () => settings, clock, logger: silentLogger });
  });
  after(() => server.close());

  function serveKeys(body: unknown, status = 200, at = '/keys'): void {
    routes[at] = () => [status, body];
  }

  async function accepts(kid: keyof typeof pairs, claims: JWTPayload = {}): Promise<boolean> {
    const usual = { iss: settings.issuerURL, aud: 'muster', sub: 'ann', exp: clock.now() / 1_000 + 60 };
    const token = new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg: 'ES256', kid });
    return oidc.verify(await token.sign(pairs[kid].privateKey)).then(
      () => true,
      () => false,
    );
  }

  for (const [what, fail] of [
    ['is unreachable', () => (routes = {})],
    ['answers 503', () => serveKeys({ keys: [] }, 503)],
    ['answers nonsense', () => serveKeys('<html>')],
    ['answers malformed keys', () => serveKeys({ keys: [1] })],
  ] as const)
    it(`keeps known keys while the provider ${what}, and drops a withdrawn one when it is back`, async () => {
      assert.ok(await accepts('old'));
      fail();
      for (const minutes of [11, 24 * 60]) {
        await clock.advance(minutes * minuteMs);
        assert.deepEqual([await accepts('new'), await accepts('old')], [false, true]);
      }
      serveKeys(await publish('new'));
      await clock.advance(30_000);
      assert.deepEqual([await accepts('old'), await accepts('new')], [false, true]);
    });

  it('drops a withdrawn key after ten minutes, also if the keys have moved', async () => {
    assert.ok(await accepts('old'));
    serveKeys({}, 404);
    serveKeys(await publish('new'), 200, '/moved');
    configuration = { ...configuration, jwks_uri: `${settings.issuerURL}/moved` };
    await clock.advance(10 * minuteMs);
    assert.deepEqual([await accepts('old'), await accepts('new')], [false, true]);
  });

  it('refetches the keys for an unknown key ID at most every 30 s', async () => {
    assert.ok(await accepts('old'));
    serveKeys(await publish('new'));
    assert.equal(await accepts('new'), false);
    await clock.advance(30_000);
    assert.deepEqual(await Promise.all([accepts('new'), accepts('new')]), [true, true]);
    assert.equal(asked.filter((url) => url === '/keys').length, 2);
  });

  it('tolerates five minutes of clock skew for nbf, and none for exp', async () => {
    const now = clock.now() / 1_000;
    const claims = [
      { nbf: now + 2, iat: now + 2 },
      { nbf: now + 300 },
      { nbf: now + 301 },
      { exp: now + 1 },
      { exp: now - 1 },
    ];
    assert.deepEqual(await Promise.all(claims.map((one) => accepts('old', one))), [
      true,
      true,
      false,
      true,
      false,
    ]);
  });

  for (const [listed, accepted, tries] of [
    [undefined, 'basic', 1],
    [['client_secret_post'], 'post', 1],
    [['client_secret_basic', 'client_secret_post'], 'post', 2],
  ] as const)
    it(`sends the client secret by ${accepted} to a provider that lists ${listed?.join() ?? 'nothing'}`, async () => {
      configuration = { ...configuration, token_endpoint_auth_methods_supported: listed };
      const want =
        accepted === 'basic' ? [`Basic ${btoa('muster:s%2B%3A%C3%A9')}`, null] : [undefined, 's+:é'];
      routes['/token'] = (form, authorization) =>
        authorization === want[0] && form.get('client_secret') === want[1]
          ? [200, { id_token: 'token' }]
          : [401, { error: 'invalid_client' }];
      assert.equal(await (await discoverProvider(settings)).redeem({ client_id: 'muster' }, 's+:é'), 'token');
      assert.equal(asked.filter((url) => url === '/token').length, tries);
    });

  it("reports the provider's error_description, without the secret", async () => {
    routes['/token'] = () => [400, { error: 'invalid_request', error_description: 'hunter2 has\r\nexpired' }];
    const provider = await discoverProvider(settings);
    await assert.rejects(
      provider.redeem({}, 'hunter2'),
      /answered 400: invalid_request: \*\*\* has\s+expired$/,
    );
  });

  it("trusts the host's CAs when there is no caBundle", async () => {
    const certs = await mkdtemp(path.join(tmpdir(), 'muster-certs-'));
    const probe = `
      import { discoverProvider } from '${root}/src/apiserver/authn/oidc-provider.ts';
      console.log(await discoverProvider({ issuerURL: '${settings.issuerURL}' }).then(() => 'trusted', () => 'refused'));`;
    const script = 'mount --bind "$2" /etc/ssl/certs; exec env -i "$0" --input-type=module -e "$1"';
    const discover = () =>
      runCommand('unshare', ['--mount', 'sh', '-ec', script, process.execPath, probe, certs]);
    try {
      assert.equal(await discover(), 'refused\n');
      await writeFile(path.join(certs, 'ca-certificates.crt'), settings.caBundle);
      assert.equal(await discover(), 'trusted\n');
    } finally {
      await rm(certs, { recursive: true });
    }
  });
});
