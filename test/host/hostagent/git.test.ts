import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFile, mkdir, readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';

import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import {
  GitError,
  type GitErrorReason,
  type GitFetcher,
  type GitRequest,
} from '../../../src/api/cluster/git.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { useProxySettings } from '../../../src/base/net/outbound/find-proxy.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createGitFetcher } from '../../../src/hostagent/git/git-fetcher.ts';
import { isManifest } from '../../../src/documents/is-manifest.ts';
import { createTestPki } from '../../support/certificates.ts';
import { kubectlPath } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startGitServer, type GitServer, type TestRepository } from '../../support/servers/git-server.ts';
import { startTinyproxy } from '../../support/servers/tinyproxy.ts';

const { signal } = new AbortController();
const configMap = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: one\n';

describe('hostagent/git', () => {
  let server: GitServer;
  let broker: CommandBroker;
  let fetcher: GitFetcher;
  let repository: TestRepository;
  const builders = [kubectlPath];
  let count = 0;
  const inRoot = (name: string): string => path.join(server.root, name);

  before(async () => {
    server = await startGitServer();
    broker = createCommandBroker(silentLogger);
    fetcher = createGitFetcher(broker, inRoot('work'), builders);
  });
  after(async () => {
    broker.close();
    await server[Symbol.asyncDispose]();
  });
  beforeEach(async () => {
    server.intercept = undefined;
    server.requests.length = 0;
    repository = await server.create(`r${(count += 1)}`);
  });
  afterEach(async () => {
    assert.deepEqual(await readdir(inRoot('work')), []);
  });

  const fetch = (spec: Partial<GitRequest['spec']> = {}, more: Partial<GitRequest> = {}, until = signal) =>
    fetcher.fetch(
      {
        spec: { url: repository.url, ...spec },
        secret: {},
        servers: [server.url],
        known: undefined,
        isManifest,
        ...more,
      },
      until,
    );
  const refuses = (fetching: Promise<unknown>, reason: GitErrorReason, message: RegExp): Promise<void> =>
    assert.rejects(fetching, (error) => {
      assert(error instanceof GitError, String(error));
      assert.match(`${error.reason}: ${error.message}`, new RegExp(`^${reason}: .*(${message.source})`));
      return true;
    });

  it("reads the manifests of a directory, and the commit's author", async () => {
    const files = { 'a/x.yaml': 'ä: 1', 'a/b/y.json': '', 'a/.z.yaml': '', 'a/README': '', 'ab/x.yaml': '' };
    const id = await repository.commit(files, 'Add \u001b[31mit\n\nAnd why.');
    assert.deepEqual(await fetch({ path: 'a' }), {
      commit: { id, author: 'Ann <ann@example.com>', subject: 'Add [31mit' },
      files: [
        { file: 'a/b/y.json', text: '' },
        { file: 'a/x.yaml', text: 'ä: 1' },
      ],
      isBuilt: false,
    });
    assert.deepEqual((await fetch({ path: 'gone' }))?.files, []);
    await refuses(fetch({ path: 'a/x.yaml' }), 'CommitRefused', /a\/x.yaml is not a directory/);
  });

  it('fetches through a proxy from a server that only the proxy can resolve', async () => {
    const login = { username: 'ann', password: 'hunter2' };
    await using proxy = await startTinyproxy({ login, hosts: '127.0.0.1 git.muster.test' });
    using _ = useProxySettings(() => ({
      http: proxy.url,
      https: proxy.url,
      ignoreHosts: [],
      readCredentials: () => login,
    }));
    const id = await repository.commit({ 'a.yaml': configMap });
    const url = repository.url.replace('127.0.0.1', 'git.muster.test');
    assert.equal((await fetch({ url }, { servers: [url] }))?.commit.id, id);
    const requests = await proxy.listRequests();
    assert(requests.includes(`POST ${url}/git-upload-pack`), requests.join());
    await refuses(fetch({}, { servers: [] }), 'Misconfigured', /not on the public Internet/);
    assert.deepEqual(await proxy.listRequests(), requests);
    const secure = url.replace('http:', 'https:');
    login.password = 'hunter3';
    await refuses(
      fetch({ url: secure }, { servers: [secure] }),
      'FetchFailed',
      /the proxy .* rejected the credentials$/,
    );
  });

  it('follows a branch, a tag or a commit, and fetches none twice', async () => {
    const first = await repository.commit({ 'a.yaml': '1' });
    await repository.git(['tag', '-a', '-m', 'v1', 'v1']);
    const second = await repository.commit({ 'a.yaml': '2' });
    await repository.git(['branch', 'v1']);
    const third = await repository.commit({ 'a.yaml': '3' });
    const cases = [
      [{}, third],
      [{ branch: 'v1' }, second],
      [{ tag: 'v1' }, first],
      [{ commit: first }, first],
    ] as const;
    for (const [spec, id] of cases) {
      assert.equal((await fetch(spec))?.commit.id, id);
      assert.equal(await fetch(spec, { known: id }), undefined);
    }
    await refuses(fetch({ branch: 'nope' }), 'Misconfigured', /has no refs\/heads\/nope/);
    await refuses(fetch({ url: `${server.url}nope` }), 'FetchFailed', /not found/);
  });

  it('reads a repository whose ids are SHA-256', async () => {
    const modern = await server.create('modern', ['--object-format=sha256']);
    const id = await modern.commit({ 'a.yaml': '1' });
    assert.equal((await fetch({ url: modern.url }))?.commit.id, id);
  });

  it("logs in over HTTPS, trusts only the Secret's CA, and reveals no password", async () => {
    const pki = await createTestPki();
    const { certPem, keyPem } = await pki.issueMember('localhost');
    await using secure = await startGitServer({ tls: { cert: certPem, key: keyPem } });
    secure.intercept = ({ headers: { authorization = '' } }, response) => {
      if (authorization === `Basic ${btoa('ann:right')}`) return false;
      const echo = `${authorization} ${atob(authorization.slice('Basic '.length))}`;
      response.writeHead(authorization === '' ? 401 : 403, { 'content-type': 'text/plain' }).end(echo);
      return true;
    };
    const hidden = await secure.create('hidden');
    const id = await hidden.commit({ 'a.yaml': '1' });
    const ask = (secret: Record<string, string>) =>
      fetch({ url: hidden.url }, { secret, servers: [secure.url] });
    const trust = { 'ca.crt': pki.caPem };
    assert.equal((await ask({ ...trust, username: 'ann', password: 'right\n' }))?.commit.id, id);
    await refuses(ask({ username: 'ann', password: 'right' }), 'FetchFailed', /certificate/);
    await refuses(ask(trust), 'FetchFailed', /rejected the username or password/);
    await refuses(
      ask({ ...trust, username: 'ann', password: 'wrong' }),
      'FetchFailed',
      /Basic \*\*\* ann:\*\*\*/,
    );
  });

  it('logs in over SSH, to a host whose key it knows', async () => {
    const id = await repository.commit({ 'a.yaml': '1' });
    const mine = await makeSshKey(inRoot('mine'));
    const other = await makeSshKey(inRoot('other'));
    await mkdir(inRoot('home/.ssh'), { recursive: true, mode: 0o700 });
    await copyFile(inRoot('mine.pub'), inRoot('home/.ssh/authorized_keys'));
    const made = await runCommand('dropbearkey', ['-t', 'ed25519', '-f', inRoot('host-key')]);
    const port = await findFreePort();
    // The keys that it accepts are in root's home, and so it gets one of its own.
    const script =
      'mount --bind "$0/home" ~root && exec dropbear -F -E -s -r "$0/host-key" -P "$0/pid" -p "$1"';
    const sshd = spawn('unshare', ['--mount', 'sh', '-c', script, server.root, `127.0.0.1:${port}`], {
      stdio: 'ignore',
    });
    try {
      const url = `ssh://root@localhost:${port}${repository.directory}`;
      const hostKey = /^ssh-ed25519 \S+/m.exec(made)?.[0] ?? '';
      const ask = (key: string, known: string) =>
        fetch(
          { url },
          {
            servers: [url],
            secret: { 'ssh-privatekey': key.trim(), known_hosts: `[localhost]:${port} ${known}` },
          },
        );
      assert.equal((await eventually('login', 10_000, () => ask(mine.secret, hostKey)))?.commit.id, id);
      await refuses(ask(other.secret, hostKey), 'FetchFailed', /Permission denied/);
      await refuses(ask(mine.secret, other.open), 'FetchFailed', /Host key verification failed/);
      await refuses(fetch({ url }, { servers: [url] }), 'Misconfigured', /ssh-privatekey and known_hosts/);
    } finally {
      sshd.kill();
    }
  });

  it('accepts only commits signed by a listed SSH or GnuPG key', async () => {
    const ann = await makeSshKey(inRoot('ann'));
    const eve = await makeSshKey(inRoot('eve'));
    const env = { PATH: process.env['PATH'], HOME: server.root };
    const makePgpKey = async (name: string): Promise<string> => {
      await runCommand('gpg', ['--batch', '--passphrase=', '--quick-generate-key', name, 'ed25519'], { env });
      return runCommand('gpg', ['--armor', '--export', name], { env });
    };
    const signWith = (format: string, key: string): Promise<string> =>
      repository.commit({}, 'Sign', [
        '-c',
        'commit.gpgSign=true',
        '-c',
        `gpg.format=${format}`,
        '-c',
        `user.signingKey=${key}`,
      ]);
    try {
      const signedBy = [ann.open, await makePgpKey('bob@example.com')];
      const strangers = [eve.open, await makePgpKey('mallory@example.com')];
      for (const [format, key] of [
        ['ssh', inRoot('ann')],
        ['openpgp', 'bob@example.com'],
      ] as const) {
        const id = await signWith(format, key);
        assert.equal((await fetch({ signedBy }))?.commit.id, id);
        for (const stranger of strangers)
          await refuses(fetch({ signedBy: [stranger] }), 'NotSigned', /not signed by/);
        const forged = `${await repository.git(['cat-file', 'commit', id])} more\n`;
        await repository.git([
          'reset',
          '--soft',
          await repository.git(['hash-object', '-w', '-t', 'commit', '--stdin'], forged),
        ]);
        await refuses(fetch({ signedBy }), 'NotSigned', /not signed by/);
      }
      await repository.commit({});
      await refuses(fetch({ signedBy }), 'NotSigned', /not signed by/);
    } finally {
      await runCommand('gpgconf', ['--kill', 'gpg-agent'], { env });
    }
  });

  it('builds a kustomization with a base beside it', async () => {
    await repository.commit({
      'base/kustomization.yaml': 'resources: [one.yaml]',
      'base/one.yaml': configMap,
      'live/kustomization.yaml': 'resources: [../base]\nnamePrefix: live-',
    });
    const { files, isBuilt } = (await fetch({ path: 'live' })) ?? {};
    assert.deepEqual(
      [files, isBuilt],
      [[{ file: 'live/kustomization.yaml', text: configMap.replace('one', 'live-one') }], true],
    );
  });

  it('names what a kustomization lacks by its path in the repository', async () => {
    await repository.commit({ 'live/kustomization.yaml': 'resources: [gone.yaml]' });
    await refuses(fetch({ path: 'live' }), 'CommitRefused', /lstat live\/gone\.yaml: no such file/);
  });

  it("gives only the place of kustomize's error if that may quote a Secret", async () => {
    const secretGenerator = [{ name: 'a', literals: ['sesame'] }];
    await repository.commit({ 'live/kustomization.yaml': JSON.stringify({ secretGenerator }) });
    await refuses(
      fetch({ path: 'live' }),
      'CommitRefused',
      /plugins: it failed; its message may quote a Secret/,
    );
    await repository.commit({
      'live/kustomization.yaml': 'resources: [db.yaml]',
      'live/db.yaml': 'kind: Secret\nstringData:\n  password: *sesame\n',
    });
    await refuses(
      fetch({ path: 'live' }),
      'CommitRefused',
      /plugins: it failed \(live\/db.yaml[^)]*\); its message may quote a Secret/,
    );
  });

  it('reports that the host has no program to build a kustomization', async () => {
    await repository.commit({ 'kustomization.yaml': '' });
    builders.splice(0, 1, '/nowhere/kustomize');
    await refuses(fetch(), 'Misconfigured', /neither kustomize nor kubectl/).finally(() =>
      builders.push(kubectlPath),
    );
  });

  it('lets a kustomization reach no server, no file of the host and no program', async () => {
    await symlink('/etc/passwd', path.join(repository.directory, 'link'));
    const plugin = { 'config.kubernetes.io/function': 'exec: {path: /usr/bin/id}' };
    const cases = [
      [{ resources: [`${server.url}remote.yaml`] }, /unreachable/],
      [{ configMapGenerator: [{ name: 'a', files: ['/etc/passwd'] }] }, /is not in or below/],
      [{ configMapGenerator: [{ name: 'a', files: ['link'] }] }, /no such file/],
      [{ helmCharts: [{ name: 'a' }] }, /enable-helm/],
      [
        {
          generators: [
            JSON.stringify({ apiVersion: 'a/v1', kind: 'A', metadata: { name: 'a', annotations: plugin } }),
          ],
        },
        /plugins disabled/,
      ],
    ] as const;
    for (const [kustomization, message] of cases) {
      await repository.commit({ 'kustomization.yaml': kustomization });
      await refuses(fetch(), 'CommitRefused', message);
    }
    assert(!server.requests.includes('/remote.yaml'));
  });

  it('follows no link and no submodule, and reports it', async () => {
    const id = await repository.commit({ 'a/x.yaml': '', 'b/x.yaml': '' });
    await symlink('/etc/passwd', path.join(repository.directory, 'a/link.yaml'));
    await repository.commit({});
    await repository.git(['update-index', '--add', '--cacheinfo', `160000,${id},b/module`]);
    await repository.git(['commit', '-m', 'Add a submodule']);
    await refuses(fetch({ path: 'a' }), 'CommitRefused', /a\/link.yaml is a symbolic link/);
    await refuses(fetch({ path: 'b' }), 'CommitRefused', /b\/module is a submodule/);
  });

  it('fails for a repository that exceeds the limits', async () => {
    const commitTree = async (tree: string) =>
      repository.git(['update-ref', 'HEAD', await repository.git(['commit-tree', '-m', 'Grow', tree])]);
    await repository.commit({ 'a.yaml': Buffer.alloc(5 * 2 ** 20, '#') });
    await refuses(fetch(), 'CommitRefused', /exceeds 4 MiB/);
    // Ten objects that stand for a billion files.
    let entry = `100644 blob ${await repository.git(['hash-object', '-w', '--stdin'], 'a')}`;
    for (let depth = 0; depth < 9; depth += 1) {
      const lines = Array.from({ length: 10 }, (_, index) => `${entry}\t${index}.yaml\n`);
      entry = `040000 tree ${await repository.git(['mktree'], lines.join(''))}`;
    }
    await commitTree(entry.slice(-40));
    await refuses(fetch(), 'CommitRefused', /listing its files: .* exceeds 4 MiB/);
    await commitTree(
      await repository.git(['mktree'], `040000 tree ${await repository.git(['mktree'])}\t..\n`),
    );
    await refuses(fetch(), 'FetchFailed', /hasDotdot/);
    await repository.git(['config', 'core.compression', '0']);
    await repository.commit({ noise: randomBytes(65 * 2 ** 20) });
    await refuses(fetch(), 'FetchFailed', /larger than 64 MiB/);
  });

  it('contacts no private server that is not explicitly allowed', async () => {
    const { port } = new URL(server.url);
    const hosts = [
      '127.0.0.1',
      '0x7f.1',
      '2130706433',
      '[::ffff:127.0.0.1]',
      '0.0.0.0',
      '169.254.169.254',
      '10.0.0.1',
    ];
    for (const url of hosts.flatMap((host) => [`http://${host}:${port}/r`, `ssh://${host}:${port}/r`])) {
      await refuses(fetch({ url }, { servers: [] }), 'Misconfigured', /not on the public Internet/);
    }
    for (const url of [`${server.url}team/../r`, `${server.url}team-b/r`]) {
      await refuses(
        fetch({ url }, { servers: [`${server.url}team`] }),
        'Misconfigured',
        /not on the public Internet/,
      );
    }
    for (const url of [`file://${repository.directory}`, 'ext::id', '--upload-pack=id']) {
      await refuses(fetch({ url }), 'Misconfigured', /is not an https, http or ssh URL/);
    }
    await refuses(fetch({}, { servers: [], secret: { password: 'a' } }), 'Misconfigured', /over http:/);
    assert.deepEqual(server.requests, []);
  });

  it('follows no redirection', async () => {
    server.intercept = (_, response) =>
      Boolean(response.writeHead(302, { location: `${server.url}elsewhere` }).end());
    await refuses(fetch(), 'FetchFailed', /sent a redirect/);
    assert.equal(server.requests.length, 1);
  });

  it('runs git unprivileged, and kills it when the call is aborted', async () => {
    server.intercept = () => true;
    const stop = new AbortController();
    const fetching = fetch({}, {}, stop.signal);
    const list = async (): Promise<string[]> =>
      (await runCommand('ps', ['-eo', 'uid:12,args']))
        .split('\n')
        .filter((line) => line.includes(repository.url));
    await eventually('request', 10_000, () => {
      assert.equal(server.requests.length, 1);
      return Promise.resolve();
    });
    const users = (await list()).map((line) => Number.parseInt(line));
    assert(users.length > 0 && users.every((user) => user >= 2_000_000_000), users.join());
    stop.abort(new Error('enough'));
    await assert.rejects(fetching, /enough/);
    await eventually('end of git', 5_000, async () => assert.deepEqual(await list(), []));
  });
});

async function makeSshKey(file: string): Promise<{ readonly secret: string; readonly open: string }> {
  await runCommand('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file]);
  return { secret: await readFile(file, 'utf8'), open: await readFile(`${file}.pub`, 'utf8') };
}
