import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { describeContainers, formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { makeRepository, useRepository } from '../../support/bare-hosts/update-repository.ts';
import { push, runFromGit, type DeclaredSite } from '../../support/declared/declared-site.ts';
import { buildRepositories, buildSite, database, toFiles } from '../../support/declared/site-manifests.ts';
import { eventually } from '../../support/eventually.ts';
import { startGitServer, type TestRepository } from '../../support/servers/git-server.ts';

describe('long: a rolling upgrade of a cluster that runs from Git, beside forced applies', function () {
  this.timeout(20 * 60_000);
  const lab = new BareHosts('dupgr');
  const hosts = [lab.host(1), lab.host(2), lab.host(3)] as const;
  const [n1, n2, n3] = hosts;
  const onEach = (script: string) => Promise.all(hosts.map(async (host) => (await host.run(script)).trim()));
  const started = new AsyncDisposableStack();
  let repository: TestRepository;
  let site: DeclaredSite;
  let gitServer: string;

  before(async () => {
    const { muster } = await buildPackages({ suite: 'trixie', architecture: 'amd64' });
    await lab.create(hosts.length, { packages: ['git'] });
    await Promise.all(hosts.map((host) => host.install([muster])));
    await formCluster(hosts);
    await importBusybox(n1);
    await n1.run(makeRepository);
    await onEach(useRepository);
    // Only n2 reboots, which keeps the test short.
    for (const host of [n1, n3]) await host.run('touch /etc/no-reboot');
    const server = started.use(await startGitServer({ host: lab.machineAddress }));
    gitServer = server.url;
    repository = await server.create('fleet');
    const members = hosts.map(({ name, address }) => ({ name, address: `${address}:8443` }));
    const objects = { ...buildSite({ members, gitServer }), ...buildRepositories(repository.url, ['site']) };
    await repository.commit(toFiles('site', { ...objects, ...database }));
    const env = {
      ...process.env,
      HOME: lab.sharedDirectory,
      KUBECONFIG: path.join(lab.sharedDirectory, 'kubeconfig'),
    };
    await writeFile(env.KUBECONFIG, await n1.run('muster auth add test --group system:masters'), {
      mode: 0o600,
    });
    site = started.use(await runFromGit(env, repository, ['site']));
    await eventually('the service', 90_000, () =>
      n1.run('muster exec db -- sh -c "echo kept | tee /note >/data/note"'),
    );
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const host of hosts)
      console.log((await host.try('journalctl -u muster -u muster-update -n 40 -o cat')).stdout);
  });
  after(async () => {
    await started.disposeAsync();
    await lab.remove();
  });

  it('upgrades every member, and ends with the service running once', async () => {
    const { cluster } = buildSite({ members: [], gitServer, cluster: { upgrade: { request: 'first' } } });
    await push(repository, [site], toFiles('site', { cluster: cluster ?? assert.fail() }));
    await eventually('the end of the upgrade', 900_000, async () => {
      assert.match(await n2.run('muster cluster show -o yaml'), /message: .upgraded: n\d, n\d, n\d/);
    });
    assert.deepEqual(await onEach("dpkg-query -W -f '${Version}' fruit"), ['2', '2', '2']);
    await site.assertCalm();
    assert.equal((await n1.run('muster cluster list')).match(/Online/g)?.length, 3);
    assert.equal(await n1.run('muster exec db -- cat /note /data/note'), 'kept\nkept\n');
    const containers = await Promise.all(hosts.map((host) => describeContainers(host)));
    assert.equal(containers.join('').trim().split('\n').length, 1, containers.join());
    // The procedure is over, so nothing is overruled any more.
    assert.doesNotMatch(await n1.run('muster git status site -n muster-system'), /Member/);
  });
});
