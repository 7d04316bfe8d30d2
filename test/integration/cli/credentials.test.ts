import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { loadKubeconfigAccess, signIn } from '../../../src/cli/shared/cluster-connection.ts';
import { createExecCredentials } from '../../../src/cli/shared/exec-credentials.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { openApiConnection } from '../../../src/runtime/api-connection.ts';
import { execInInstance } from '../../../src/runtime/exec-in-instance.ts';
import { sendStreamingRequest } from '../../../src/runtime/send-streaming-request.ts';
import { startWebBench, type WebBench } from '../../support/apiserver/web-bench.ts';
import { createClient } from '../../support/clients/run-kubectl.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { waitUntil } from '../../support/wait-until.ts';

const apiVersion = 'client.authentication.k8s.io/v1';
const expired = '2020-01-01T00:00:00Z';
const recordingPlugin = `
  cd "$(dirname "$0")"
  echo "$KUBERNETES_EXEC_INFO" >info; echo "$* $GREETING" >>runs
  cat credential`;
const exec = { apiVersion, interactiveMode: 'Never', command: './plugin' };

describe('cli: credentials in a kubeconfig', function () {
  this.timeout(120_000);
  const [program, ...first] = musterProgram();
  const { signal } = new AbortController();
  let bench: WebBench;
  let base = '';
  let directory = '';

  before(async () => {
    base = mkdtempSync(join(tmpdir(), 'muster-credentials-'));
    bench = await startWebBench();
  });
  beforeEach(() => {
    directory = mkdtempSync(join(base, 'case-'));
    writePlugin(recordingPlugin);
  });
  after(async () => {
    await bench.close();
    rmSync(base, { recursive: true });
  });

  const read = (file: string): string => readFileSync(join(directory, file), 'utf8');
  const countRuns = (): number => read('runs').split('\n').length - 1;
  // Atomically, because a plugin may be reading it.
  const write = (file: string, content: string): void => {
    writeFileSync(join(directory, 'new'), content, { mode: 0o700 });
    renameSync(join(directory, 'new'), join(directory, file));
  };
  const writePlugin = (script: string): void => write('plugin', `#!/bin/sh\n${script}\n`);
  const issue = (status: object): void =>
    write('credential', JSON.stringify({ apiVersion, kind: 'ExecCredential', status }));
  // These users have no rights, so the refusal names them.
  const muster = (file: string) => tryCommand(program, [...first, '--kubeconfig', file, 'list']);
  const kubectl = (file: string) =>
    createClient('kubectl', directory, ['--kubeconfig', file]).run(['auth', 'whoami']);

  function configure(user: object, server = bench.server.url): string {
    const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: { audience: 'rome' } }];
    const cluster = { server, 'certificate-authority-data': btoa(bench.server.pki.caPem), extensions };
    const contexts = [{ name: 'x', context: { cluster: 'c', user: 'u' } }];
    const clusters = [{ name: 'c', cluster }];
    const users = [{ name: 'u', user }];
    write('config', JSON.stringify({ 'current-context': 'x', contexts, clusters, users }));
    return join(directory, 'config');
  }

  async function certificateFor(name: string): Promise<object> {
    const { certPem, keyPem } = await bench.server.pki.issueClient(name, []);
    return { clientCertificateData: certPem, clientKeyData: keyPem };
  }

  async function assertBothAre(name: RegExp, file: string): Promise<void> {
    for (const { stdout, stderr } of [await kubectl(file), await muster(file)])
      assert.match(stdout + stderr, name);
  }

  it('passes an exec plugin the same input as kubectl does, and runs it once', async () => {
    issue({ token: await bench.tokenFor('robot') });
    const env = [{ name: 'GREETING', value: 'hello' }];
    const file = configure({ exec: { ...exec, args: ['get', 'token'], env, provideClusterInfo: true } });
    assert.match((await kubectl(file)).stdout, /default:robot/);
    const fromKubectl: unknown = JSON.parse(read('info'));
    assert.match((await muster(file)).stderr, /default:robot/);
    assert.deepEqual(JSON.parse(read('info')), fromKubectl);
    assert.equal(read('runs'), 'get token hello\n'.repeat(2));
  });

  it('takes a client certificate from a plugin', async () => {
    issue(await certificateFor('ann'));
    await assertBothAre(/\bann\b/, configure({ exec }));
  });

  it('prefers a token in the file to the plugin', async () => {
    await assertBothAre(/default:fixed/, configure({ exec, token: await bench.tokenFor('fixed') }));
    assert.ok(!existsSync(join(directory, 'runs')));
  });

  it('honours tokenFile, as and as-groups', async () => {
    write('token', `${await bench.tokenFor('filed')}\n`);
    await assertBothAre(/default:filed/, configure({ tokenFile: 'token' }));
    const { certPem, keyPem } = bench.server.adminTls;
    const admin = { 'client-certificate-data': btoa(certPem), 'client-key-data': btoa(keyPem) };
    await assertBothAre(/\bbob\b/, configure({ ...admin, as: 'bob' }));
    const { code, stderr } = await muster(
      configure({ ...admin, as: 'bob', 'as-groups': ['blue', 'system:masters'] }),
    );
    assert.equal(code, 0, stderr);
  });

  it('uses a token beside leftovers of other logins', () => {
    const leftovers = {
      username: 'ann',
      'auth-provider': { name: 'oidc' },
      exec: { ...exec, apiVersion: 'v0' },
    };
    assert.equal(readKubeconfig(configure({ token: 'secret', ...leftovers })).token, 'secret');
  });

  for (const [user, message] of [
    [{ 'auth-provider': { name: 'oidc' } }, /auth-provider is not supported/],
    [{ username: 'ann', password: 'x' }, /username is not supported/],
    [{ as: 'ann', 'as-uid': '1' }, /as-uid is not supported/],
    [{ as: 'ann', 'as-user-extra': { a: ['b'] } }, /as-user-extra is not supported/],
    [{ 'as-groups': ['blue'] }, /as-groups needs a user name/],
    [{ exec: { ...exec, apiVersion: 'v0' } }, /exec.apiVersion must be/],
    [{ exec: { ...exec, interactiveMode: undefined } }, /exec.interactiveMode must be/],
    [{ exec: { ...exec, args: 'one' } }, /exec.args must be a list/],
  ] as const)
    it(`refuses a user with: ${message.source}`, () => {
      assert.throws(
        () => readKubeconfig(configure(user)),
        (error) => message.test(describeError(error)),
      );
    });

  it('never runs a plugin for musterd', () => {
    assert.throws(() => readKubeconfig(configure({ exec })), /exec credentials are not supported here/);
    assert.ok(!existsSync(join(directory, 'runs')));
  });

  it("shows a failing plugin's stderr and exit code", async () => {
    writePlugin('echo session expired >&2; exit 7');
    const { code, stderr } = await muster(configure({ exec }));
    assert.equal(code, 1);
    assert.match(stderr, /^session expired\nmuster: credential plugin \S+ failed with exit code 7\n$/);
  });

  it('reports what is wrong with a plugin without quoting its output', async () => {
    const assertFails = (message: RegExp, more: object = {}) => {
      const { plugin } = loadKubeconfigAccess([configure({ exec: { ...exec, ...more } })]);
      assert.ok(plugin);
      return assert.rejects(createExecCredentials(plugin, new FakeClock()).get(), message);
    };
    await assertFails(/was not found\napt install it$/, { command: './gone', installHint: 'apt install it' });
    write('credential', 'secret');
    await assertFails(/did not print an ExecCredential in JSON$/);
    issue({});
    await assertFails(/printed no token and no client certificate$/);
    await assertFails(/did not print the configured apiVersion/, { apiVersion: `${apiVersion}beta1` });
    issue({ ...(await certificateFor('ann')), clientKeyData: 'secret' });
    await assertFails(/not a valid pair$/);
    issue({ token: 'secret', expirationTimestamp: 'soon' });
    await assertFails(/invalid expirationTimestamp$/);
    writePlugin('exec yes');
    await assertFails(/printed more than 1048576 bytes$/);
  });

  it('kills a plugin that hangs, and pauses before it runs it again', async () => {
    writePlugin('cd "$(dirname "$0")"; echo $$ >pid; exec sleep 600');
    const { plugin } = loadKubeconfigAccess([configure({ exec })]);
    assert.ok(plugin);
    const clock = new FakeClock();
    const source = createExecCredentials(plugin, clock);
    const failed = assert.rejects(source.get(), /did not finish within \d+ s/);
    await waitUntil(() => assert.match(read('pid'), /\n/));
    // Exactly the timeout: the pause begins when the plugin has ended, which may be before `advance` returns.
    await clock.advance(process.stderr.isTTY ? 300_000 : 30_000);
    await failed;
    assert.ok(!existsSync(`/proc/${read('pid').trim()}`));
    writePlugin(recordingPlugin);
    issue({ token: 'fresh' });
    await assert.rejects(source.get(), /did not finish/);
    await clock.advance(10_000);
    assert.deepEqual(await source.get(), { token: 'fresh' });
  });

  it('runs the plugin again on an open connection, after expiry and after a 401', async () => {
    issue({ ...(await certificateFor('ann')), expirationTimestamp: expired });
    const { endpoints } = await signIn([configure({ exec })]);
    using stack = new DisposableStack();
    const connection = stack.adopt(openApiConnection(endpoints[0]), (one) => one.close());
    const whoami = async (): Promise<number | string | undefined> => {
      const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
      const headers = { 'content-type': 'application/json' };
      const answer = await connection.send({ method: 'POST', path, headers, body: '{}' }, signal);
      return /"username":"([^"]+)"/.exec(await text(answer))?.[1] ?? answer.statusCode;
    };
    assert.equal(await whoami(), 'ann');
    issue({ ...(await certificateFor('bob')), expirationTimestamp: expired });
    assert.equal(await whoami(), 'bob');
    issue({ token: 'revoked' });
    assert.equal(await whoami(), 401);
    issue(await certificateFor('cleo'));
    const runs = countRuns();
    assert.deepEqual(await Promise.all([whoami(), whoami(), whoami()]), ['cleo', 'cleo', 'cleo']);
    assert.equal(await whoami(), 'cleo');
    assert.equal(countRuns(), runs + 1);
  });

  it('sends current credentials with WebSockets and streams', async () => {
    const { certPem, keyPem } = await bench.server.pki.issueMember('echo');
    const seen: (string | undefined)[] = [];
    const server = createServer({ cert: certPem, key: keyPem }, ({ headers }, response) => {
      seen.push(headers.authorization);
      response.end();
    }).listen(0, '127.0.0.1');
    using stack = new DisposableStack();
    stack.defer(() => server.close());
    new WebSocketServer({ server }).on('connection', (_, { headers }) => seen.push(headers.authorization));
    await once(server, 'listening');
    issue({ token: 'first', expirationTimestamp: expired });
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const [endpoint] = (await signIn([configure({ exec }, url)])).endpoints;
    issue({ token: 'second', expirationTimestamp: expired });
    (
      await execInInstance(endpoint, '/exec', { stdout: new PassThrough(), stderr: new PassThrough() })
    ).close();
    issue({ token: 'third' });
    await text(await sendStreamingRequest(endpoint, { method: 'GET', path: '/log' }, signal));
    assert.deepEqual(seen, ['Bearer second', 'Bearer third']);
  });

  it('keeps muster ui signed in when the credentials expire', async () => {
    issue({ ...(await certificateFor('ann')), expirationTimestamp: expired });
    const words = [...first, '--kubeconfig', configure({ exec }), 'ui', '--no-open'];
    const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    try {
      const [line = ''] = (await once(createInterface(child.stdout), 'line')) as string[];
      assert.match(line, /^Single-use link that signs in as ann,/);
      const { host, port, hash } = new URL(line.split(' ').at(-1) ?? '');
      const ask = async (method: string, path: string, body?: object, cookie = '') => {
        const headers = { host, cookie, 'content-type': 'application/json' };
        const sent = request({ host: '127.0.0.1', port, method, path, headers, agent: false });
        return ((await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage])[0];
      };
      const session = await ask('POST', '/ui/session', { code: hash.replace('#code=', '') });
      const cookie = session.resume().headers['set-cookie']?.[0]?.replace(/;.*/, '');
      issue(await certificateFor('bob'));
      const review = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
      // A run of the plugin that began before the change may still answer with ann.
      await waitUntil(async () => assert.match(await text(await ask('POST', review, {}, cookie)), /"bob"/));
    } finally {
      child.kill();
      await exited;
    }
  });
});
