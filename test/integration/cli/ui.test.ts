import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import type { SessionState } from '../../../src/api/access/web-session.ts';
import {
  musterPath,
  openSocket,
  readState,
  startWebBench,
  type WebBench,
} from '../../support/apiserver/web-bench.ts';
import { writeKubeconfig } from '../../support/clients/run-kubectl.ts';
import { waitUntil } from '../../support/wait-until.ts';

const maps = '/api/v1/namespaces/default/configmaps';
const run = promisify(execFile);

describe('cli: muster ui', function () {
  this.timeout(120_000);
  let bench: WebBench;
  let directory = '';
  let words: string[] = [];
  let child: ChildProcess;
  let lines: AsyncIterator<string>;
  let link: URL;
  let cookie = '';
  /** Before the member of the kubeconfig; it can fall silent, as a host that is switched off. */
  let listener: Server;
  const sockets: Socket[] = [];
  const state = { isOff: false };
  const [program, ...first] = musterProgram();
  const nextLink = async () =>
    new URL(
      String((await lines.next()).value)
        .split(' ')
        .at(-1) ?? '',
    );

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-ui-'));
    bench = await startWebBench();
    const { url, adminTls } = bench.server;
    const address = new URL(await bench.server.startAnother()).host;
    const member = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Member',
      metadata: { name: 'n2' },
      spec: { address },
    };
    await bench.admin.send('POST', `${musterPath}/members`, member);
    const merge = { 'content-type': 'application/merge-patch+json' };
    const told = await bench.admin.send(
      'PATCH',
      `${musterPath}/members/n2/status`,
      { status: { id: '2' } },
      merge,
    );
    assert.equal(told.code, 200, told.text);
    listener = createServer((socket) => {
      const behind = connect(Number(new URL(url).port), '127.0.0.1');
      sockets.push(...[socket, behind].map((one) => one.on('error', () => undefined)));
      if (!state.isOff) socket.pipe(behind).pipe(socket);
    }).listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const kubeconfig = writeKubeconfig(
      directory,
      `https://127.0.0.1:${(listener.address() as AddressInfo).port}`,
      adminTls,
    );
    words = [...first, '--kubeconfig', kubeconfig, 'ui'];
    const started = spawn(program, [...words, '--no-open'], { stdio: ['ignore', 'pipe', 'inherit'] });
    child = started;
    lines = createInterface(started.stdout)[Symbol.asyncIterator]();
    link = await nextLink();
  });
  after(async () => {
    child.kill();
    listener.close();
    for (const socket of sockets) socket.destroy();
    await bench.close();
    rmSync(directory, { recursive: true });
  });

  async function ask(method: string, path: string, headers: object = { cookie }, body?: object) {
    const all = { host: link.host, 'content-type': 'application/json', ...headers };
    const sent = request({ host: '127.0.0.1', port: link.port, method, path, headers: all, agent: false });
    const [answer] = (await once(sent.end(body && JSON.stringify(body)), 'response')) as [IncomingMessage];
    return { code: answer.statusCode, headers: answer.headers, text: await text(answer) };
  }
  const watch = (headers: object = { cookie }, origin = link.origin) =>
    openSocket(`http://127.0.0.1:${link.port}${maps}?watch=1`, {
      origin,
      headers: { host: link.host, ...headers },
    });
  const signIn = () => ask('POST', '/ui/session', {}, { code: link.hash.replace('#code=', '') });

  it('prints a link to a member, with the fingerprint that the browser will show', async () => {
    const { stdout, stderr } = await run(program, [...words, '--link']);
    assert.match(stdout, /^https:\/\/127.0.0.1:\d+\/ui\/login#code=\S+\n$/);
    assert.equal(readState(await bench.signIn({ code: stdout.trim().split('=')[1] })).user?.name, 'admin');
    const tls = connectTls({
      host: '127.0.0.1',
      port: Number(new URL(bench.server.url).port),
      ca: bench.server.pki.caPem,
    });
    await once(tls, 'secureConnect');
    assert.ok(stderr.includes(tls.getPeerCertificate().fingerprint256));
    tls.destroy();
  });

  it('admits no user without the sign-in code', async () => {
    assert.match(link.href, /^http:\/\/muster-\w{16}\.localhost:\d+\/ui\/login#code=/);
    for (const path of [maps, `/ui/..${maps}`, `/ui/%2e%2e${maps}`, '/ui/sessions', `//ui/${maps}`])
      assert.equal((await ask('GET', path, {})).code, 401, path);
    assert.equal((await ask('POST', '/ui//codes', {})).code, 401);
    await assert.rejects(watch({}), /401/);
    assert.equal((await ask('POST', '/ui/session', {}, { code: 'guess' })).code, 401);
    assert.doesNotMatch((await ask('GET', '/ui/session', {})).text, /admin/);
    assert.match((await ask('GET', '/ui/', {})).text, /without the web page/);
  });

  it('signs in one browser, and only as the user of the kubeconfig', async () => {
    const answer = await signIn();
    const { user, isForwarded } = JSON.parse(answer.text) as SessionState;
    assert.deepEqual([user?.name, isForwarded, (await signIn()).code], ['admin', true, 401]);
    cookie = String(answer.headers['set-cookie']).replace(/;.*/, '');
    const seen = await watch();
    const created = await ask(
      'POST',
      maps,
      { cookie, 'impersonate-user': 'nobody' },
      { metadata: { name: 'a' } },
    );
    assert.equal(created.code, 201, created.text);
    await waitUntil(() => assert.match(String(seen.messages), /"ADDED".*"name":"a"/));
    seen.socket.close();
    assert.equal((await ask('POST', '/ui/codes')).code, 403);
  });

  it('refuses other host names, origins and local users, although they have the cookie', async () => {
    for (const headers of [
      { host: `other.example:${link.port}` },
      { origin: 'http://localhost:1' },
      { 'sec-fetch-site': 'same-site' },
    ])
      assert.equal((await ask('GET', maps, { cookie, ...headers })).code, 403);
    await assert.rejects(watch({ cookie }, 'http://other.example'), /403/);
    const head = `GET ${maps} HTTP/1.0\r\nHost: ${link.host}\r\nCookie: ${cookie}\r\n\r\n`;
    const script = `exec 3<>/dev/tcp/127.0.0.1/${link.port}; printf %s "$0" >&3; head -n 1 <&3`;
    const askAs = async (uid: number) =>
      (await run('bash', ['-c', script, head], { uid, cwd: '/' })).stdout.trim();
    assert.deepEqual([await askAs(0), await askAs(65_533)], ['HTTP/1.1 200 OK', 'HTTP/1.1 403 Forbidden']);
    await assert.rejects(once(createServer().listen(Number(link.port), '::1'), 'listening'));
  });

  it('switches to another member when its own stops responding', async () => {
    const seen = await watch();
    state.isOff = true;
    for (const socket of sockets) socket.unpipe();
    assert.equal((await ask('GET', `${maps}/a`)).code, 200);
    assert.equal(await seen.closed, 1006);
  });

  it('closes open connections at sign-out, and prints a new link', async () => {
    const seen = await watch();
    assert.doesNotMatch((await ask('DELETE', '/ui/session')).text, /admin/);
    await seen.closed;
    assert.equal((await ask('GET', maps)).code, 401);
    link = await nextLink();
    assert.equal((await signIn()).code, 200);
  });
});
