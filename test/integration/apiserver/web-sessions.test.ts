import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ConsensusError } from '../../../src/consensus/consensus-error.ts';
import { maxPerOwner } from '../../../src/apiserver/web/session-store.ts';
import { signClientCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../../src/membership/pki/keys.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { createTestPki } from '../../support/certificates.ts';
import { eventually } from '../../support/eventually.ts';
import {
  cookieOf,
  musterPath,
  openSocket,
  readState,
  startWebBench,
  type WebBench,
} from '../../support/apiserver/web-bench.ts';

const maps = '/api/v1/namespaces/default/configmaps';
const sessions = `${musterPath}/sessions`;
const hourMs = 3_600_000;
const merge = { 'content-type': 'application/merge-patch+json' };

describe('apiserver: sessions of the web page', function () {
  this.timeout(60_000);
  let bench: WebBench;
  const ask = (cookie: string, path = maps, method: 'DELETE' | 'GET' | 'POST' = 'GET') =>
    bench.browser.send(method, path, undefined, { cookie });
  const nameOf = async (cookie: string) => (await bench.stateOf(cookie)).session ?? '';

  before(async () => {
    bench = await startWebBench();
  });
  afterEach(() => {
    bench.time.aheadMs = 0;
  });
  after(() => bench.close());

  it('identifies the cluster to an unauthenticated client', async () => {
    const want = { member: 'member-1', version: '0.0.0-test', hasOidc: false, hasQuorum: true };
    assert.deepEqual([await bench.stateOf(''), await bench.stateOf('__Host-muster=x')], [want, want]);
  });

  it('signs in with a code, on every member, and keeps no secret', async () => {
    const code = await bench.issueCode();
    const answer = await bench.signIn({ code });
    assert.deepEqual(readState(answer).user, {
      name: 'admin',
      groups: ['system:masters', 'system:authenticated'],
    });
    assert.match(
      String(answer.headers['set-cookie']),
      /^__Host-muster=.*; Path=\/; Secure; HttpOnly; SameSite=Strict$/,
    );
    const cookie = cookieOf(answer);
    const other = createTestClient(await bench.server.startAnother(), { caPem: bench.server.pki.caPem });
    const listed = await other.send('GET', sessions, undefined, { cookie }).finally(() => other.close());
    assert.deepEqual(
      listed.body.items.map(({ spec }) => [spec['user'], spec['by']]),
      [['admin', 'Certificate']],
    );
    assert.ok(!listed.text.includes(code) && !listed.text.includes(cookie.split('=')[1] ?? ''));
  });

  it('accepts a sign-in code only once, within five minutes, and not as a cookie', async () => {
    const code = await bench.issueCode();
    const late = await bench.issueCode();
    assert.equal((await ask(`__Host-muster=${code}`)).code, 401);
    const answers = await Promise.all(Array.from({ length: 8 }, () => bench.signIn({ code })));
    assert.deepEqual(answers.map((one) => one.code).toSorted(), [200, 401, 401, 401, 401, 401, 401, 401]);
    assert.equal((await bench.signIn({ code: (await bench.cookieFor()).split('=')[1] })).code, 401);
    bench.time.aheadMs = 301_000;
    assert.match((await bench.signIn({ code: late })).body.message, /older than five minutes/);
  });

  it("does not let another user's sign-in link replace a session", async () => {
    const cookie = cookieOf(await bench.signIn({ token: await bench.tokenFor('victim') }));
    const code = await bench.issueCode();
    const refused = await bench.browser.send('POST', '/ui/session', { code }, { cookie });
    assert.equal(refused.code, 409);
    assert.equal((await bench.stateOf(cookie)).user?.name, 'system:serviceaccount:default:victim');
    const own = cookieOf(await bench.signIn({ code }));
    const again = await bench.browser.send(
      'POST',
      '/ui/session',
      { code: await bench.issueCode() },
      { cookie: own },
    );
    assert.equal(readState(again).user?.name, 'admin');
  });

  it('does not clear the cookie in an error response, which may arrive after the next sign-in', async () => {
    const cookie = await bench.cookieFor();
    await bench.admin.send('DELETE', `${sessions}/${await nameOf(cookie)}`);
    const answers = [await ask(cookie), await ask(cookie, '/ui/session')];
    assert.deepEqual(
      answers.map(({ code, headers }) => [code, headers['set-cookie']]),
      [
        [401, undefined],
        [200, undefined],
      ],
    );
  });

  it('refuses what is neither a code nor a token', async () => {
    const bodies = [
      '',
      '{',
      'null',
      '[]',
      { code: 7 },
      { code: 'a', token: 'b' },
      { token: 'x'.repeat(20_000) },
    ];
    for (const body of bodies)
      assert.equal((await bench.browser.send('POST', '/ui/session', body)).code, 400);
    const form = { 'content-type': 'text/plain' };
    assert.equal(
      (await bench.browser.send('POST', '/ui/session', { code: await bench.issueCode() }, form)).code,
      400,
    );
    assert.match(
      (await bench.signIn({ token: 'a.b.c' })).body.message,
      /the token is expired or not valid for this cluster/,
    );
  });

  it('issues no sign-in code to an anonymous client, a session or a member, or under impersonation', async () => {
    const { url, pki } = bench.server;
    const member = createTestClient(url, { caPem: pki.caPem, ...(await pki.issueMember('n2')) });
    const answers = [
      await ask('', '/ui/codes', 'POST'),
      await ask(await bench.cookieFor(), '/ui/codes', 'POST'),
      await member.send('POST', '/ui/codes').finally(() => member.close()),
      await bench.admin.send('POST', '/ui/codes', undefined, { 'impersonate-user': 'ana' }),
    ];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [401, 403, 403, 403],
    );
  });

  it('gives a Session the current groups of its Identity, and ends it when the Identity is deleted', async () => {
    const identity = `${musterPath}/identities/ana`;
    const create = () =>
      bench.admin.send('POST', `${musterPath}/identities`, {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Identity',
        metadata: { name: 'ana' },
        spec: { groups: ['system:masters'] },
      });
    const { uid } = (await create()).body.metadata;
    const { caPem, caKeyPem } = bench.server.pki;
    const keyPem = createPrivateKeyPem();
    const request = { user: 'ana', uid, groups: [], publicKeyPem: publicKeyPemOf(keyPem) };
    const certPem = await signClientCertificate({ certPem: caPem, keyPem: caKeyPem }, request, Date.now());
    const cookie = await bench.cookieFor({ caPem, certPem, keyPem });
    const name = await nameOf(cookie);
    assert.equal((await ask(cookie)).code, 200);
    await bench.admin.send('PATCH', identity, { spec: { groups: [] } }, merge);
    assert.equal((await ask(cookie)).code, 403);
    await bench.admin.send('DELETE', identity);
    bench.time.aheadMs = 60_000;
    await create();
    assert.equal((await ask(cookie)).code, 401);
    await eventually('a sweep', 10_000, async () => {
      assert.equal((await bench.admin.send('GET', `${sessions}/${name}`)).code, 404);
    });
  });

  it('ends when the CA that signed its certificate is retired', async () => {
    const former = await createTestPki();
    const { pki } = bench.server;
    bench.server.trust([pki.caPem, former.caPem]);
    const cookie = await bench.cookieFor({ caPem: pki.caPem, ...(await former.issueClient('eve', [])) });
    assert.equal((await ask(cookie)).code, 403);
    bench.server.trust([pki.caPem]);
    assert.equal((await ask(cookie)).code, 401);
  });

  it('ends a Session when the token that it was created with is no longer valid', async () => {
    const cookie = cookieOf(await bench.signIn({ token: await bench.tokenFor('wall') }));
    assert.equal((await bench.stateOf(cookie)).user?.name, 'system:serviceaccount:default:wall');
    assert.equal((await ask(cookie)).code, 403);
    bench.time.aheadMs = hourMs + 1_000;
    assert.equal((await ask(cookie)).code, 401);
    bench.time.aheadMs = 0;
    const other = cookieOf(await bench.signIn({ token: await bench.tokenFor('screen') }));
    await bench.admin.send('DELETE', '/api/v1/namespaces/default/serviceaccounts/screen');
    assert.equal((await ask(other)).code, 401);
  });

  it('lasts twelve hours from its last use, and a week at most', async () => {
    const used = await bench.cookieFor();
    const idle = await bench.cookieFor();
    for (let hours = 11; hours < 7 * 24; hours += 11) {
      bench.time.aheadMs = hours * hourMs;
      await eventually(`a renewal after ${hours} hours`, 5_000, async () => {
        const endMs = Date.parse((await bench.stateOf(used)).expiresAt ?? '');
        assert.ok(endMs - Date.now() > Math.min(hours + 11.5, 167.5) * hourMs);
      });
    }
    assert.equal((await ask(idle)).code, 401);
    bench.time.aheadMs = 7 * 24 * hourMs + 1_000;
    assert.equal((await ask(used)).code, 401);
  });

  it('lets users list and end only their own Sessions', async () => {
    const tls = await bench.server.tlsFor('bob');
    const first = await bench.cookieFor(tls);
    const second = await bench.cookieFor(tls);
    const admins = await bench.cookieFor();
    assert.equal((await ask(first, sessions)).code, 403);
    assert.deepEqual(
      (await ask(first, '/ui/sessions')).body.items.map(({ spec }) => spec['user']),
      ['bob', 'bob'],
    );
    assert.equal((await ask(first, `/ui/sessions/${await nameOf(admins)}`, 'DELETE')).code, 404);
    assert.equal((await ask(first, `/ui/sessions/${await nameOf(second)}`, 'DELETE')).code, 200);
    assert.equal(readState(await ask(first, '/ui/session', 'DELETE')).user, undefined);
    const answers = [await ask(first), await ask(second), await ask(admins), await ask('', '/ui/sessions')];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [401, 401, 200, 401],
    );
  });

  it('closes a watch when its Session ends, and lets no user recreate the Session', async () => {
    const cookie = await bench.cookieFor();
    const path = `${sessions}/${await nameOf(cookie)}`;
    const { url, pki } = bench.server;
    const watch = await openSocket(`${url}${maps}?watch=1`, { ca: pki.caPem, headers: { cookie } });
    const { body } = await bench.admin.send('GET', path);
    assert.equal((await bench.admin.send('PATCH', path, { spec: { user: 'ana' } }, merge)).code, 403);
    await bench.admin.send('DELETE', path);
    assert.equal(await watch.closed, 1000);
    const again = { ...body, metadata: { name: body.metadata.name } };
    assert.equal((await bench.admin.send('POST', sessions, again)).code, 403);
  });

  it('limits the number of Sessions for the ServiceAccounts of one namespace', async () => {
    const tokens = [await bench.tokenFor('one'), await bench.tokenFor('two')];
    for (let count = 0; count < maxPerOwner + 3; count += 1) await bench.signIn({ token: tokens[count % 2] });
    const { items } = (await bench.admin.send('GET', sessions)).body;
    assert.equal(items.filter(({ spec }) => spec['by'] === 'Token').length, maxPerOwner);
  });

  it('keeps Sessions working without a quorum, but refuses new sign-ins', async () => {
    const cookie = await bench.cookieFor();
    const code = await bench.issueCode();
    const { store } = bench.server;
    store.setLeadership(undefined, undefined);
    store.failWith(new ConsensusError('NoQuorum', 'no majority'));
    try {
      const { user, hasQuorum } = await bench.stateOf(cookie);
      assert.deepEqual([user?.name, hasQuorum], ['admin', false]);
      assert.deepEqual(
        [(await ask(cookie)).code, (await ask(cookie, `${maps}?resourceVersion=0`)).code],
        [503, 200],
      );
      assert.match((await bench.signIn({ code })).body.message, /no quorum/);
    } finally {
      store.failWith(undefined);
      store.setLeadership(2, 'member-1');
    }
  });

  it('names its CA to browsers, so that they offer no other client certificates', async () => {
    const { stdout } = await promisify(execFile)('sh', [
      '-c',
      `openssl s_client -connect ${new URL(bench.server.url).host} </dev/null`,
    ]);
    assert.match(stdout, /Acceptable client certificate CA names\n.*test/);
  });
});
