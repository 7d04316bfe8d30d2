import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { root } from '../../../scripts/root.ts';
import type { BareHost } from '../../support/bare-hosts/bare-host.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { makeRepository, useRepository } from '../../support/bare-hosts/update-repository.ts';
import { formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { parsePage } from '../../support/docs/parse-page.ts';
import { runPage } from '../../support/docs/run-page.ts';
import { eventually } from '../../support/eventually.ts';

const page = 'docs/how-to/upgrade.md';

describe('long: muster cluster upgrade, on hosts with systemd', function () {
  this.timeout(30 * 60_000);
  this.bail(true); // each goes on where the one before it ended
  const lab = new BareHosts('reboots');
  const hosts = [lab.host(1), lab.host(2), lab.host(3)] as const;
  const [n1, n2, n3] = hosts;
  const onEach = (script: string) => Promise.all(hosts.map(async (host) => (await host.run(script)).trim()));
  const readBoots = () => onEach('cat /proc/sys/kernel/random/boot_id');
  const readVersions = () => onEach("dpkg-query -W -f '${Version} ${db:Status-Status}' fruit");
  const listStates = async (host: BareHost) =>
    (await host.run('muster cluster list')).match(/Online|Offline|Evacuat\w+|Restoring/g);
  let boots: readonly string[] = [];

  before(async () => {
    const { muster } = await buildPackages({ suite: 'trixie', architecture: 'amd64' });
    await lab.create(hosts.length);
    await Promise.all(hosts.map((host) => host.install([muster])));
    await formCluster(hosts);
    await importBusybox(n1);
    await n1.run('muster launch busybox web --target n2; muster exec web -- sh -c "echo kept >/kept"');
    await n1.run(makeRepository);
    await onEach(useRepository);
    await n3.run('touch /etc/rotten /etc/no-reboot');
    boots = await readBoots();
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const host of hosts)
      console.log((await host.try('journalctl -u muster -u muster-update -n 40 -o cat')).stdout);
  });
  after(() => lab.remove());

  it('refuses while a member is offline, and shows that one needs a reboot', async () => {
    await n2.run('systemctl stop muster; touch /run/reboot-required');
    await eventually('n2 offline', 90_000, async () => assert.equal((await listStates(n1))?.[1], 'Offline'));
    assert.match(
      (await n1.try('muster cluster upgrade --yes')).stderr,
      /cannot upgrade: member n2 is not online/,
    );
    await n2.run('systemctl start muster');
    await eventually('a plan', 90_000, async () => {
      assert.match(
        await n1.run('muster cluster upgrade --dry-run'),
        /^n2 .* yes: a package requested it.*\nn3 .*\nn1 /m,
      );
    });
    assert.match(await n1.run('muster cluster list'), /^n2 .*needs a reboot/m);
    assert.match((await n1.try('muster doctor')).stdout, /WARN +member n2 +needs a reboot/);
    assert.deepEqual(await readVersions(), ['1 installed', '1 installed', '1 installed']);
  });

  it('upgrades and reboots the first member, and pauses at a member whose update fails', async () => {
    const { code, stderr } = await n1.try('muster cluster upgrade --yes', { timeoutMs: 600_000 });
    assert.equal(code, 1, stderr);
    assert.match(
      stderr,
      /the upgrade is paused: n3: dpkg: error processing package fruit .* it stays evacuated/,
    );
    assert.deepEqual(await readVersions(), ['1 installed', '2 installed', '2 half-configured']);
    assert.deepEqual(await listStates(n1), ['Online', 'Online', 'Evacuated']);
    const now = await readBoots();
    assert.deepEqual(
      now.map((id, at) => id !== boots[at]),
      [false, true, false],
    );
    boots = now;
  });

  it('resumes when run again, also through a reboot of the leader on which the command runs', async () => {
    await n3.run('rm /etc/rotten');
    assert.notEqual((await n1.try('muster cluster upgrade --yes', { timeoutMs: 600_000 })).code, 0);
    await eventually('its end', 300_000, async () => {
      assert.match(await n2.run('muster cluster show -o yaml'), /message: .upgraded: n2, n3, n1/);
    });
    assert.deepEqual(await readVersions(), ['2 installed', '2 installed', '2 installed']);
    assert.deepEqual(
      (await readBoots()).map((id, at) => id !== boots[at]),
      [true, false, false],
    );
    assert.deepEqual(await listStates(n1), ['Online', 'Online', 'Online']);
    assert.doesNotMatch(await n1.run('muster cluster list'), /needs a reboot/);
    assert.match(await n1.run('muster exec web -- cat /kept; muster info web'), /^kept\n[^]*\bn2\b/);
  });

  it(`runs every command of ${page}`, async () => {
    // The reader's directory has the same name inside as outside.
    await n1.run(`mkdir -p ${path.dirname(lab.sharedDirectory)}; ln -s /mnt ${lab.sharedDirectory}`);
    const places = new Map([['here', { launcher: n1.enter(), variables: {} }]]);
    const terminal = { directory: path.join(lab.sharedDirectory, 'reader'), env: process.env, places };
    await runPage(parsePage(page, await readFile(path.join(root, page), 'utf8')), terminal);
  });
});
