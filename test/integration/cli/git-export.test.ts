import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { identityToRecipient } from 'age-encryption';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { profiles } from '../../../src/api/generated/resources.ts';
import { createKeyText } from '../../../src/backup/encryption.ts';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { findReleasePaths } from '../../../src/daemon/run/paths.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { startGitServer, type GitServer, type TestRepository } from '../../support/servers/git-server.ts';

const marker = 'marker-of-a-secret';
const fixtures = path.join(root, 'test', 'fixtures', 'git-export');

describe('cli: muster git export', function () {
  this.timeout(300_000);
  let daemons: DaemonCluster;
  let server: GitServer;
  let repository: TestRepository;
  let recipient = '';
  let site = '';

  /** Runs shell lines against a cluster, in the test's directory. Stops at the first that fails. */
  async function tryLines(cluster: string, lines: string) {
    const env = {
      PATH: `${root}/build/bin:${root}/build/lxd/usr/bin:/usr/bin:/bin`,
      HOME: daemons.root,
      KUBECONFIG: path.join(daemons.dataDir(cluster), 'admin.kubeconfig'),
      LXD_DIR: path.join(daemons.dataDir(cluster), 'lxd'),
      SOPS_AGE_KEY_FILE: daemons.dataDir('key'),
      FIXTURES: fixtures,
    };
    const muster = `muster() { ${musterProgram().map(quoteForShell).join(' ')} "$@"; }`;
    const script = `exec 2>&1 </dev/null; cd "$HOME"; ${muster}\n${lines}`;
    return tryCommand('sh', ['-ec', script], { env, timeoutMs: 270_000 });
  }

  async function run(cluster: string, lines: string): Promise<string> {
    const { code, stdout } = await tryLines(cluster, lines);
    assert.equal(code, 0, stdout);
    return stdout;
  }

  /** Returns the files of an export, with each Secret as the real sops decrypts it. */
  async function readExport(directory: string): Promise<Record<string, string>> {
    const env = { SOPS_AGE_KEY_FILE: daemons.dataDir('key') };
    const files: Record<string, string> = {};
    for (const file of globSync('**/*.yaml', { cwd: directory }).toSorted()) {
      const full = path.join(directory, file);
      files[file] = file.includes('-secrets/')
        ? await runCommand(path.join(root, 'build/bin/sops'), ['--decrypt', full], { env })
        : readFileSync(full, 'utf8');
    }
    return files;
  }

  async function startCluster(name: string): Promise<void> {
    assert.equal((await daemons.init(name, ['--name', 'n1'])).code, 0);
    await daemons.start(name, [], 'sim', findReleasePaths().defaultManifests);
    const api = daemons.api(name);
    await eventually('the default objects', 30_000, async () => {
      assert(await api.get(profiles, { name: 'default', namespace: 'default' }, neverAborted));
    });
  }

  before(async () => {
    [daemons, server] = await Promise.all([DaemonCluster.create(), startGitServer()]);
    const key = await createKeyText();
    writeFileSync(daemons.dataDir('key'), key);
    recipient = await identityToRecipient(key.trim());
    repository = await server.create('site');
    site = repository.directory;
    await mkdir(daemons.dataDir('backups'));
    await Promise.all([
      startCluster('old'),
      startCluster('new'),
      buildBusyboxImage(daemons.dataDir('box.tar.xz'), 1),
    ]);
    await run('old', `MARKER=${marker}; . "$FIXTURES/build-cluster.sh"`);
  });

  after(async () => {
    await daemons[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  it('writes what users have created, and nothing that the cluster has added', async () => {
    const said = await run('old', `muster git export ${site} --age ${recipient}`);
    const files = await readExport(site);
    await repository.commit({});
    assert.deepEqual(
      Object.keys(files),
      readFileSync(path.join(fixtures, 'files.txt'), 'utf8').trim().split('\n'),
    );
    assert.doesNotMatch(
      Object.values(files).join(''),
      /^status:|^ {2}(uid|resourceVersion|finalizers|managedFields|ownerReferences|renamedFrom|rebuild):|muster\.dev\/manifest/m,
    );
    assert.match(said, /These images are left out.*\n {2}Image default\/box\n/);
    assert(files['namespaces/blue/3-secrets/login.yaml']?.includes(btoa(marker)));
    assert.equal((await tryLines('old', `grep -r -e ${marker} -e ${btoa(marker)} ${site}`)).code, 1);
  });

  it('applies to the same cluster without a difference', async () => {
    const said = await run('old', 'muster git export plain');
    assert.match(said, /Secrets are left out.*\n {2}Secret blue\/login\n/);
    await run('old', 'kubectl diff --concurrency 8 -R -f plain');
    assert.match(await run('old', 'muster plan -R -f plain'), /^Plan: no changes/);
    const listVersions =
      'kubectl get muster -A -o custom-columns=:kind,:metadata.name,:metadata.generation,:status.pid';
    const before = await run('old', listVersions);
    await run('old', `muster init --data-dir old --git-url ${repository.url} --git-key-file key`);
    const isDeclared = (line: string): boolean =>
      /^(Instance|Network|Profile|Storage|Image|Member)/.test(line);
    const after = await run('old', listVersions);
    assert.deepEqual(after.split(/ *\n/).filter(isDeclared), before.split(/ *\n/).filter(isDeclared));
    await run('old', `muster git export again --age ${recipient}`);
    assert.deepEqual(await readExport(daemons.dataDir('again')), await readExport(site));
  });

  it('builds an equal new cluster', async () => {
    await run('new', `muster init --data-dir new --git-url ${repository.url} --git-key-file key`);
    // The image that lxc has imported has a second Image under a random name.
    const image = /image: (.*)/.exec(
      readFileSync(`${site}/namespaces/default/5-instances/first.yaml`, 'utf8'),
    )?.[1];
    await run('new', `for name in box ${image}; do muster image import box.tar.xz --alias $name; done`);
    await run('new', 'kubectl wait --for=condition=Ready --timeout=60s instances --all -A');
    await run('new', `muster git export copy --age ${recipient}`);
    assert.deepEqual(await readExport(daemons.dataDir('copy')), await readExport(site));
  });

  it('refuses a directory with files, and a user who may not list everything', async () => {
    assert.match((await tryLines('old', 'muster git export plain')).stdout, /plain is not empty/);
    const { code, stdout } = await tryLines('old', 'muster --kubeconfig ann.kubeconfig git export partial');
    assert.equal(code, 1);
    assert.match(stdout, /nothing was exported: you may not list .*rolebindings/);
    await run('old', 'test ! -e partial');
  });
});
