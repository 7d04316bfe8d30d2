import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { loadAll } from 'js-yaml';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { readVersionOf } from '../../../scripts/package/stage-release.ts';
import { root } from '../../../scripts/root.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { readVersion } from '../../../src/base/release-root.ts';
import { containsAll, readCrds } from '../../../src/manifests/sync-definitions.ts';
import type { BareHost } from '../../support/bare-hosts/bare-host.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { describeContainers, formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { ensurePreviousRelease } from '../../support/bare-hosts/previous-release.ts';
import { pollApi, type Load, type LoadReport } from '../../support/bare-hosts/steady-load.ts';
import { kubectlPath } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';

const target = { suite: 'trixie', architecture: 'amd64' };
const waitMs = 120_000;

describe("long: upgrading three members from the previous release's package", function () {
  this.timeout(30 * 60_000);
  this.bail(true); // each goes on where the one before it ended
  const lab = new BareHosts('upgrade');
  const hosts = [lab.host(1), lab.host(2), lab.host(3)] as const;
  const [first] = hosts;
  const servers = hosts.map(({ address }) => `https://${address}:8443`);
  let previous: string;
  let oldPackage: string;
  let newPackage: string;

  const ask = (server: string, ...words: readonly string[]): Promise<string> => {
    const kubeconfig = path.join(first.directory, 'var/lib/muster/admin.kubeconfig');
    const cache = path.join(lab.sharedDirectory, 'cache');
    return runCommand(kubectlPath, [
      '--kubeconfig',
      kubeconfig,
      '--cache-dir',
      cache,
      '--server',
      server,
      ...words,
    ]);
  };
  const kubectl = (...words: readonly string[]) => ask(servers[0] ?? '', ...words);
  const readLevel = async () =>
    Number(await kubectl('get', 'cluster', 'cluster', '-o=jsonpath={.status.featureLevel}'));
  const readMember = ({ name }: BareHost) =>
    kubectl('get', 'member', name, '-o=jsonpath={.status.state} {.status.version}');

  before(async () => {
    previous = await ensurePreviousRelease();
    oldPackage = (await buildPackages(target, previous, path.join(previous, 'build', 'packages'))).muster;
    newPackage = (await buildPackages(target)).muster;
    await lab.create(hosts.length);
    await Promise.all(hosts.map((host) => host.install([oldPackage])));
    await formCluster(hosts);
    await importBusybox(first);
    for (const { name } of hosts) await first.run(`muster launch busybox on-${name} --target ${name}`);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const host of hosts) console.log((await host.try('journalctl -u muster -n 40 -o cat')).stdout);
  });
  after(() => lab.remove());

  async function install(host: BareHost, file = newPackage, version = readVersion()): Promise<void> {
    await host.install([file]);
    await eventually(`${host.name} online with ${version}`, waitMs, async () => {
      assert.equal(await readMember(host), `Online ${version}`);
      await kubectl('exec', `on-${host.name}`, '--', 'true');
    });
    // Two releases work together, and not only for a moment.
    await host.run(
      `muster launch busybox after-${host.name} --target ${host.name}; muster delete --force after-${host.name}`,
    );
    await elapse(3_000, 'absence');
  }

  async function write(server: string, number: number): Promise<void> {
    await ask(server, 'create', 'configmap', `written-${number}`).catch((error: unknown) => {
      // The attempt before has arrived, and its answer has not.
      if (!String(error).includes('already exists')) throw error;
    });
  }

  async function list(server: string): Promise<void> {
    const names = await ask(server, 'get', 'instances', '-o=name');
    for (const { name } of hosts) assert.match(names, new RegExp(`/on-${name}$`, 'm'));
  }

  async function exec(server: string, number: number): Promise<void> {
    const name = `on-n${(Math.floor(number / servers.length) % hosts.length) + 1}`;
    assert.equal(await ask(server, 'exec', name, '--', 'hostname'), `${name}\n`);
  }

  it('stops no instance, loses no write, and fails no request beyond a retry', async () => {
    for (const host of hosts) assert.equal(await readMember(host), `Online ${await readVersionOf(previous)}`);
    const containers = await Promise.all(hosts.map(describeContainers));
    const level = await readLevel();
    for (const one of containers) assert.match(one, /^\d+ \d+\n$/);
    const end = new AbortController();
    const begin = (request: Load['request']): Promise<LoadReport> =>
      pollApi(servers, { request, waitLimitMs: 30_000 }, end.signal);
    const loads = Promise.all([begin(write), begin(list), begin(exec)]);
    try {
      // The leader last: until then new members live with the kinds and roles of the old release.
      for (const host of hosts.toReversed()) {
        assert.equal(await readLevel(), level);
        await install(host);
      }
    } finally {
      end.abort();
      await loads;
    }

    const [writes, lists, execs] = await loads;
    for (const [what, { requestCount, retried, failed, maxRetries, longestMs }] of Object.entries({
      writes,
      lists,
      execs,
    })) {
      console.log(
        `      ${requestCount} ${what}, ${retried.length} retries, at most ${maxRetries} for one; the longest took ${longestMs} ms`,
      );
      assert.deepEqual(failed, []);
      assert(requestCount >= 10);
    }
    // Only an instance's own member runs a program in it, so that those wait until it is back.
    for (const { maxRetries, retried } of [writes, lists]) assert(maxRetries <= 1, retried.join('\n'));
    assert.deepEqual(await Promise.all(hosts.map(describeContainers)), containers);
    const written = (await kubectl('get', 'configmaps', '-o=name')).match(/written-\d+/g);
    assert.equal(written?.length, writes.requestCount);
  });

  it('goes back to the previous package, and forward again, without stopping an instance', async () => {
    const containers = await Promise.all(hosts.map(describeContainers));
    for (const host of hosts) await install(host, oldPackage, await readVersionOf(previous));
    for (const host of hosts) await install(host);
    assert.equal(await readLevel(), ownFeatureLevels.newest - 1);
    assert.deepEqual(await Promise.all(hosts.map(describeContainers)), containers);
  });

  it('refuses the previous package after the upgrade is finished, and stops nothing', async () => {
    await first.run('muster cluster upgrade --finish');
    assert.equal(await readLevel(), ownFeatureLevels.newest);
    const describeHost = () => hosts[1].run('systemctl show -p MainPID muster; dpkg --list muster');
    const before = await describeHost();
    await assert.rejects(hosts[1].install([oldPackage]), /cannot downgrade to .*its upgrade is finished/);
    assert.equal(await describeHost(), before);
  });

  it('serves the kinds of this release through every member', async () => {
    for (const { metadata, spec } of await readCrds(path.join(root, 'crds')))
      await eventually(metadata.name, waitMs, async () => {
        const stored: unknown = JSON.parse(await kubectl('get', 'crd', metadata.name, '-o=json'));
        assert(containsAll(stored, { spec }));
      });
    const names = (await readCrds(path.join(root, 'crds'))).map(({ metadata }) => metadata.name);
    for (const server of servers) {
      const served = await ask(server, 'api-resources', '--api-group=muster.dev', '-o=name');
      assert.deepEqual(
        names.filter((name) => !served.split('\n').includes(name)),
        [],
      );
    }
  });

  it('has the default roles of this release', async () => {
    const files = globSync(path.join(root, 'manifests/default/*.yaml'));
    const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    const objects = texts.flatMap((text) => loadAll(text)) as (KubernetesObject & { rules?: unknown })[]; // our own files
    const roles = objects.filter(({ kind, rules }) => kind === 'ClusterRole' && rules !== undefined);
    assert.notEqual(roles.length, 0);
    for (const { metadata, rules } of roles)
      await eventually(metadata.name, waitMs, async () => {
        assert.deepEqual(
          JSON.parse(await kubectl('get', 'clusterrole', metadata.name, '-o=jsonpath={.rules}')),
          rules,
        );
      });
  });

  it('backs up the upgraded cluster', async () => {
    await first.run(
      'mkdir /var/backups/cluster; muster backup create nightly /var/backups/cluster --member n1 --key-file /root/backup.key',
    );
    await first.run('muster backup run nightly');
    assert.match(await first.run('muster backup list /var/backups/cluster'), /Complete/);
  });

  it('manages the instances that the release before has started, also after a reboot', async () => {
    await first.run('muster snapshot on-n1 upgraded; muster restart on-n2; muster exec on-n2 -- true');
    const last = hosts[2];
    const readBoot = () => last.run('cat /proc/sys/kernel/random/boot_id');
    const boot = await readBoot();
    await last.try('systemctl reboot');
    await eventually('the instance after a reboot', waitMs, async () => {
      assert.notEqual(await readBoot(), boot);
      await kubectl('exec', 'on-n3', '--', 'true');
    });
  });
});
