import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:https';
import { connect } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { configMaps } from '../../../src/api/builtin.ts';
import { images, instances, maintenanceReviews } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { requestOnce } from '../../../src/runtime/request.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { cookieOf, musterPath, openShellSocket } from '../../support/apiserver/web-bench.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();
const manifests = [path.join(import.meta.dirname, '..', '..', '..', 'manifests', 'default')];

describe('daemon: sessions in instances', function () {
  this.timeout(180_000);
  let cluster: DaemonCluster;

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await provideImage(cluster.dataDir('n1'));
    await cluster.start('n1', manifests, 'sim');
    const token = await waitUntilFound('a token', () => cluster.token('n1', 'n2'), 60_000);
    assert.equal((await cluster.join('n2', token)).code, 0);
    await cluster.start('n2', [], 'sim');
    const api = cluster.api('n1');
    const head = { apiVersion: 'muster.dev/v1alpha1', metadata: { name: 'busybox', namespace: 'default' } };
    const spec = { source: { file: 'busybox.tar.xz', member: 'n1' } };
    await waitUntilFound(
      'an image',
      () => api.create(images, { ...head, kind: 'Image', spec }, signal),
      60_000,
    );
    for (const member of ['n1', 'n2']) {
      const metadata = { name: `on-${member}`, namespace: 'default' };
      const wanted = { image: 'busybox', placement: { member } };
      await api.create(instances, { ...head, kind: 'Instance', metadata, spec: wanted }, signal);
    }
    for (const name of ['on-n1', 'on-n2']) {
      await waitUntilFound(
        `${name} runs`,
        async () => {
          const found = await api.get(instances, { name, namespace: 'default' }, signal);
          assert.equal(found?.status?.state, 'Running', JSON.stringify(found?.status));
          return true;
        },
        60_000,
      );
    }
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  /** As a person at a prompt, with the member that is asked. */
  const muster = async (member: string, args: readonly string[], input = '') => {
    const [program, ...first] = musterProgram();
    const kubeconfig = path.join(cluster.dataDir(member), 'admin.kubeconfig');
    const child = spawn(program, [...first, '--kubeconfig', kubeconfig, ...args]);
    child.stdin.end(input);
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
    const [stdout, stderr, code] = await Promise.all([text(child.stdout), text(child.stderr), exited]);
    return { stdout, stderr, code };
  };

  for (const [asked, name] of [
    ['n1', 'on-n1'],
    ['n1', 'on-n2'],
    ['n2', 'on-n1'],
  ] as const) {
    it(`runs a program in ${name} when the request is sent to member ${asked}`, async () => {
      assert.deepEqual(await muster(asked, ['exec', name, '--', 'cat'], 'hello\n'), {
        stdout: 'hello\n',
        stderr: '',
        code: 0,
      });
      assert.deepEqual(await muster(asked, ['exec', name, 'nothing']), {
        stdout: '',
        stderr: 'nothing: command not found\n',
        code: 127,
      });
    });
  }

  const loginAt = (member: string) => readKubeconfig(path.join(cluster.dataDir(member), 'admin.kubeconfig'));

  it("keeps a browser's shell available through any member, until the user signs out", async () => {
    const { server, caPem } = loginAt('n1');
    const browser = createTestClient(server, { caPem });
    const code = (await muster('n1', ['ui', '--link'])).stdout.trim().split('=')[1];
    const cookie = cookieOf(await browser.send('POST', '/ui/session', { code }));
    const exec = `${musterPath}/namespaces/default/instances/on-n2/exec?command=cat&stdin=true&stdout=true&tty=true`;
    const openAt = (origin: string) =>
      openShellSocket(`${origin}${exec}&keep=abcdefgh`, { ca: caPem, origin, headers: { cookie } });
    const first = await openAt(server);
    await first.type('one');
    first.socket.terminate();
    const second = await openAt(loginAt('n2').server);
    await second.type('two');
    const third = await openAt(server);
    await third.type('three');
    assert.deepEqual([await second.closed, third.shown()], [4000, 'onetwothree']);
    third.socket.close(1000);
    await third.closed;
    const fourth = await openAt(server);
    await fourth.type('four');
    assert.equal(fourth.shown(), 'four');
    await browser.send('DELETE', '/ui/session', undefined, { cookie }).finally(() => browser.close());
    await fourth.closed;
  });

  it("reports the resource usage of all members' instances, and the impact of losing a member", async () => {
    const request = { method: 'GET', path: `${musterPath}/usages` } as const;
    const used = await requestOnce<Record<'instances' | 'members', object>>(
      loginAt('n1'),
      request,
      30_000,
      signal,
    );
    assert.deepEqual([Object.keys(used.members), Object.keys(used.instances).length], [['n1', 'n2'], 2]);
    const { apiVersion, kind } = maintenanceReviews;
    for (const [action, member, want] of [
      ['Fail', 'n1', 'quorum is lost; instances healed: 0, down: 1'],
      ['Fail', 'n2', 'quorum is kept; instances healed: 0, down: 1'],
      ['Remove', 'n2', 'it will leave when its instances are gone: default/on-n2'],
    ] as const) {
      const api = cluster.api('n1');
      const asked = {
        apiVersion,
        kind,
        metadata: { name: `${action.toLowerCase()}-${member}` },
        spec: { action, member },
      };
      await api.create(maintenanceReviews, asked, signal);
      const look = async () =>
        (await api.get(maintenanceReviews, asked.metadata, signal))?.status?.conditions?.[0]?.message;
      assert.equal(await waitUntilFound('an answer', look, 30_000), want);
    }
  });

  const kubectl = (program: string, member: string, args: readonly string[]) => {
    const kubeconfig = path.join(cluster.dataDir(member), 'admin.kubeconfig');
    const binary = path.join(import.meta.dirname, '..', '..', '..', 'build', 'bin', program);
    return spawn(binary, ['--kubeconfig', kubeconfig, '--cache-dir', cluster.dataDir(member), ...args]);
  };

  for (const program of ['kubectl-1.27', 'kubectl-1.30', 'kubectl']) {
    for (const name of ['on-n1', 'on-n2']) {
      it(`runs a program in ${name}, and connects to its ports, for ${program} at n1`, async () => {
        const child = kubectl(program, 'n1', ['exec', '-i', name, '--', 'cat']);
        const input = 'hello\n'.repeat(100_000);
        child.stdin.end(input);
        const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
        const [stdout, stderr, code] = await Promise.all([text(child.stdout), text(child.stderr), exited]);
        assert.deepEqual([stdout === input, stderr, code], [true, '', 0]);
        const failed = kubectl(program, 'n1', ['exec', name, '--', 'false']);
        assert.equal(await text(failed.stderr), 'command terminated with exit code 1\n');

        const forward = kubectl(program, 'n1', [
          'port-forward',
          `pod/${name}`,
          ':80',
          '--address',
          '127.0.0.1',
        ]);
        try {
          const [line] = (await once(forward.stdout, 'data')) as [Buffer];
          const port = Number(/127.0.0.1:(\d+) -> 80/.exec(String(line))?.[1]);
          const echoes = Array.from({ length: 5 }, async (_, index) => {
            const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
            socket.end(`${index}`.repeat(300_000));
            assert.equal(await text(socket), `${index}`.repeat(300_000));
          });
          await Promise.all(echoes);
        } finally {
          forward.kill();
        }
      });
    }
  }

  it('reports that nothing listens at a port', async () => {
    const forward = kubectl('kubectl', 'n1', ['port-forward', 'pod/on-n2', ':81', '--address', '127.0.0.1']);
    try {
      const [line] = (await once(forward.stdout, 'data')) as [Buffer];
      const socket = connect({ port: Number(/127.0.0.1:(\d+)/.exec(String(line))?.[1]), host: '127.0.0.1' });
      socket.on('error', () => undefined);
      assert.match(await text(forward.stderr), /nothing is listening on port 81 of instance on-n2/);
    } finally {
      forward.kill();
    }
  });

  it('reports the usage of instances and members through any member', async () => {
    const ask = async (...args: readonly string[]) => {
      const child = kubectl('kubectl', 'n1', args);
      const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)]);
      assert.equal(stderr, '');
      return stdout.replaceAll(/ +/g, ' ');
    };
    // Simulated instances take half a CPU each.
    assert.match(
      await ask('top', 'pods'),
      /^NAME CPU\(cores\) MEMORY\(bytes\) ?\non-n1 (?:49\d|50\d)m 64Mi ?\non-n2 (?:49\d|50\d)m 64Mi ?\n$/,
    );
    const { stdout } = await muster('n2', ['top']);
    assert.match(stdout, /^NAME +CPUS +MEMORY\non-n\d +0\.(?:4|5)\d +64MiB\non-n\d +0\.(?:4|5)\d +64MiB\n$/);
    assert.match(await ask('top', 'nodes'), /\nn1 \d+m \d+% \d+Mi \d+% ?\nn2 \d+m \d+% \d+Mi \d+% ?\n$/);
    const path = '/apis/muster.dev/v1alpha1/namespaces/default/instances/on-n2/state';
    const { name, processCount } = JSON.parse(await ask('get', '--raw', path)) as Record<string, unknown>;
    assert.deepEqual([name, processCount], ['on-n2', 1]);
    assert.match(await ask('get', '--raw', '/metrics'), /^lxd_procs_total\{name="on-n1",.*\} 1$/m);
  });

  it('forwards request after request over one connection', async () => {
    const { port } = new URL(readKubeconfig(path.join(cluster.dataDir('n2'), 'admin.kubeconfig')).server);
    // Also those that were closed a moment ago.
    const listPorts = () =>
      new Set(
        execFileSync('ss', ['-Htan', `sport = :${port} or dport = :${port}`], { encoding: 'utf8' }).match(
          /:\d+\s/g,
        ),
      );
    const endpoint = readKubeconfig(path.join(cluster.dataDir('n1'), 'admin.kubeconfig'));
    const state = '/apis/muster.dev/v1alpha1/namespaces/default/instances/on-n2/state';
    const before = listPorts();
    for (let count = 0; count < 20; count += 1)
      await requestOnce(endpoint, { method: 'GET', path: state }, 30_000, signal);
    // Members may connect for reasons of their own meanwhile.
    const { length } = [...listPorts()].filter((one) => !before.has(one));
    assert(length < 10, `${length} new connections`);
  });

  it('does not forward a request smuggled in the body of another request', async () => {
    const { server, caPem, certPem, keyPem } = readKubeconfig(
      path.join(cluster.dataDir('n1'), 'admin.kubeconfig'),
    );
    const hidden = JSON.stringify({ metadata: { name: 'hidden' } });
    const body =
      'POST /api/v1/namespaces/default/configmaps HTTP/1.1\r\nHost: n2\r\nContent-Type: application/json\r\n' +
      `Content-Length: ${hidden.length}\r\n\r\n${hidden}`;
    const ask = (headers: Readonly<Record<string, string>>): Promise<void> =>
      new Promise((resolve) => {
        const target = `${server}/apis/muster.dev/v1alpha1/namespaces/default/instances/on-n2/log?follow=true`;
        const tls = { ca: caPem, cert: certPem, key: keyPem, agent: false, timeout: 2_000 };
        const asked = request(target, { ...tls, headers }, (answer) => answer.resume());
        asked.on('timeout', () => asked.destroy());
        asked.on('error', () => undefined);
        asked.on('close', resolve);
        asked.end(body);
      });
    await ask({ 'transfer-encoding': 'chunked' });
    await ask({ 'transfer-encoding': 'chunked', trailer: 'x' });
    await ask({ 'content-length': `${body.length}` });
    const { items } = await cluster.api('n1').list(configMaps, {}, signal);
    assert.deepEqual(
      items.filter(({ metadata }) => metadata.name === 'hidden'),
      [],
    );
  });

  it('stops an instance through another member', async () => {
    const { code, stderr } = await muster('n1', ['stop', 'on-n2']);
    assert.equal(code, 0, stderr);
    const found = await cluster.api('n2').get(instances, { name: 'on-n2', namespace: 'default' }, signal);
    assert.deepEqual([found?.status?.member, found?.status?.state], ['n2', 'Stopped']);
  });
});
