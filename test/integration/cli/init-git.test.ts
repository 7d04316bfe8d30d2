import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { secrets } from '../../../src/api/builtin.ts';
import { listAllowedServers } from '../../../src/api/cluster/git-servers.ts';
import { decodeSecretText } from '../../../src/api/formats/secret-text.ts';
import { clusters, gitRepositories, storagePools } from '../../../src/api/generated/resources.ts';
import { createKeyText } from '../../../src/backup/encryption.ts';
import { siteRepository } from '../../../src/cli/init/git/plan-repository.ts';
import { findReleasePaths } from '../../../src/daemon/run/paths.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';
import { startGitServer, type GitServer, type TestRepository } from '../../support/servers/git-server.ts';
import { eventually } from '../../support/eventually.ts';

const password = 'open-sesame-7';

function declare(kind: string, name: string, spec: object): object {
  return { apiVersion: clusters.apiVersion, kind, metadata: { name }, spec };
}

describe('cli/init: a repository', function () {
  this.timeout(180_000);
  let daemons: DaemonCluster;
  let server: GitServer;
  let repository: TestRepository;
  let api: ClusterApi;
  let key = '';
  let flags = '';

  async function muster(line: string, input = '', member = 'n1') {
    const kubectlEnv = { ...process.env, KUBECONFIG: path.join(daemons.dataDir(member), 'admin.kubeconfig') };
    const { code, stdout, stderr } = await tryMuster({ kubectlEnv }, line.split(' '), { input });
    const output = stdout + stderr;
    assert(!output.includes(key.trim()) && !output.includes(password), 'a key was printed');
    return { code, output };
  }
  const init = (more: string, input = '', member = 'n1') =>
    muster(`init --data-dir ${daemons.dataDir(member)} ${more}`, input, member);
  const readServers = async () =>
    (await api.get(clusters, { name: 'cluster' }, neverAborted))?.spec?.gitServers;

  before(async () => {
    [daemons, server, key] = await Promise.all([DaemonCluster.create(), startGitServer(), createKeyText()]);
    server.intercept = (request, response) => {
      if (request.headers.authorization === `Basic ${btoa(`ann:${password}`)}`) return false;
      response.writeHead(403).end();
      return true;
    };
    repository = await server.create('site');
    await writeFile(daemons.dataDir('key'), `# a comment\n${key}`);
    await writeFile(daemons.dataDir('password'), `${password}\n`);
    flags = `--git-url ${repository.url} --git-path ./live/ --git-key-file ${daemons.dataDir('key')}`;
    flags += ` --git-username ann --git-password-file ${daemons.dataDir('password')}`;
    assert.equal((await daemons.init('n1')).code, 0);
    await daemons.start('n1', [], 'sim', findReleasePaths().defaultManifests);
    api = daemons.api('n1');
  });

  after(async () => {
    await daemons[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  it('changes nothing on a new host if a key is wrong', async () => {
    const wrong = `--git-url ${repository.url} --git-key-file ${daemons.dataDir('password')}`;
    const { code, output } = await init(`--name n2 --address 127.0.0.1:1 ${wrong}`, '', 'n2');
    assert.match(output, /password is not an age key file/);
    assert.notEqual(code, 0);
    assert(!existsSync(daemons.dataDir('n2')));
  });

  it('reports a refused commit, and applies it after the steps that it suggests', async () => {
    await repository.commit({
      'live/pool.yaml': declare('StoragePool', 'local', { driver: 'btrfs' }),
      'live/cluster.yaml': declare('Cluster', 'cluster', { gitServers: ['https://git.lan/'] }),
    });
    const refused = await init(flags);
    assert.equal(refused.code, 1, refused.output);
    assert.match(refused.output, /repository is not applied: .*live\/pool\.yaml.*cannot be changed/);
    const steps = /creates it: (.*)/.exec(refused.output)?.[1] ?? assert.fail(refused.output);
    for (const step of steps.split('; '))
      assert.equal((await muster(step.replace('muster ', ''))).code, 0, step);

    const { code, output } = await init(flags);
    assert.equal(code, 0, output);
    assert.doesNotMatch(output, /: (created|changed)/);
    assert.equal((await api.get(storagePools, { name: 'local' }, neverAborted))?.spec.driver, 'btrfs');
    const stored = await api.get(secrets, { ...siteRepository, name: 'site-age-key' }, neverAborted);
    assert.equal(decodeSecretText(stored?.data?.['site.agekey']), key);
    assert.deepEqual(await readServers(), ['https://git.lan/']);
  });

  it('removes the entry that 0.6.0 added to gitServers, which let every namespace fetch the site', async () => {
    const patch = { spec: { gitServers: ['https://git.lan/', repository.url] } };
    const old = await api.mergePatch(
      clusters,
      { name: 'cluster' },
      patch,
      { fieldManager: 'muster-init' },
      neverAborted,
    );
    const tenant = { metadata: { name: 'a', namespace: 'default' }, spec: { url: repository.url } };
    assert.deepEqual(listAllowedServers(old, tenant), ['https://git.lan/']);
    await eventually('its removal', 10_000, async () =>
      assert.deepEqual(await readServers(), ['https://git.lan/']),
    );
  });

  it('takes a preseed, and needs no entry in gitServers', async () => {
    await repository.commit({ 'live/cluster.yaml': declare('Cluster', 'cluster', { maxStandby: 1 }) });
    const preseed = { cluster: { enabled: true, server_name: 'n1' }, git: { url: repository.url } };
    const { code, output } = await init('--preseed -', JSON.stringify(preseed));
    assert.equal(code, 0, output);
    assert.deepEqual(await readServers(), undefined);
  });

  it('leaves the repository of a restored store suspended', async () => {
    const backup = daemons.dataDir('store.tar');
    assert.equal((await muster(`backup store ${backup} --encryption none`)).code, 0);
    const { address } = await daemons.config('n1');
    await daemons.stop('n1');
    const where = ['--data-dir', daemons.dataDir('new'), '--name', 'n1', '--address', address];
    assert.equal((await runMusterd(['cluster', 'restore', backup, ...where])).code, 0);
    await daemons.start('new', [], 'sim', findReleasePaths().defaultManifests);

    const { code, output } = await init(`--name n1 --address ${address} ${flags}`, '', 'new');
    assert.equal(code, 0, output);
    assert.match(output, /stays suspended by the restore.*muster git resume site -n muster-system/);
    assert.equal(
      (await daemons.api('new').get(gitRepositories, siteRepository, neverAborted))?.spec.suspend,
      true,
    );
  });
});
