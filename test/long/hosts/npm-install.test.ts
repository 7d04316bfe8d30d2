// Runs docs/how-to/install-npm.md on a Debian 13 that has only systemd, git and npm. Test hosts reach no registry, so each
// install runs in a layer with the machine's network, and the host then boots from that layer. It installs the last commit.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';

import manifest from '../../../package.json' with { type: 'json' };
import { describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import { runOnStack, type Stack } from '../../../scripts/lab/debian-layers.ts';
import { copyNpmSettings } from '../../../scripts/lab/debian-tree.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { readVersion } from '../../../src/base/release-root.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { describeContainers, formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { ensureHostLayers } from '../../support/bare-hosts/host-layers.ts';
import { readSections } from '../../support/docs/read-sections.ts';
import { eventually } from '../../support/eventually.ts';

const page = 'docs/how-to/install-npm.md';
const headings = ['From a tarball', 'From Git', 'Set up a host', 'Upgrade', 'Remove'] as const;
const slow = { timeoutMs: 600_000 };
const enterProject = `mkdir -p /srv/project; cd /srv/project
  export CHECKOUT=/mnt/checkout PATH=/usr/local/bin:$PATH`;
const asNobody = 'setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent';

async function readScript(heading: (typeof headings)[number]): Promise<string> {
  const steps = (await readSections(page)).get(heading) ?? [];
  return steps.map(({ command }) => command).join('\n');
}

describe('long: install with npm', function () {
  this.timeout(30 * 60_000);
  const lab = new BareHosts('npm');
  const host = lab.host(1);
  const work = describeTestDirectory('npm-install');
  const upper = path.join(work, 'upper');
  const shared = path.join(work, 'shared');
  let stack: Stack;

  const runOnline = (script: string) => runOnStack(stack, `${enterProject}\n${script}`, { upper, shared });
  const expectRefusal = async (command: string, message: RegExp) =>
    assert.match(await runOnline(`${command} 2>&1 && echo succeeded || echo refused`), message);

  async function startBare(): Promise<void> {
    await cleanUp();
    stack = await ensureHostLayers('trixie', 'nothing', ['git', 'npm', 'ca-certificates']);
    await mkdir(path.join(upper, 'root'), { recursive: true, mode: 0o755 });
    await copyNpmSettings(upper);
    // The clone gets another owner, which a hard link would pass on to this checkout.
    await runCommand('git', ['clone', '--quiet', '--no-hardlinks', root, path.join(shared, 'checkout')]);
    // No package may start its service on the machine's network.
    await runOnline(
      `printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d`,
    );
  }

  async function bootAndLaunch(prepare = ''): Promise<void> {
    await runOnline(`rm /usr/sbin/policy-rc.d; ${prepare}`);
    await lab.create(1, { stack: [upper, ...stack] });
    await host.run('ip route add default dev eth0');
    await formCluster([host]);
    await importBusybox(host);
    assert.match(await host.run('muster launch busybox web; muster exec web -- hostname'), /^web$/m);
    assert.equal(await host.run('systemctl is-active muster muster-shutdown'), 'active\nactive\n');
  }

  async function cleanUp(): Promise<void> {
    await lab.remove();
    await rm(work, { recursive: true, force: true });
  }

  it('runs every command of its documentation page', async () => {
    assert.deepEqual([...(await readSections(page)).keys()], headings);
  });

  describe('from a tarball', () => {
    before(startBare);
    after(cleanUp);

    it('packs without root, and gives any user the client without a compiler', async () => {
      const [pack, ...install] = (await readScript('From a tarball')).split('\n');
      const printed = await runOnline(`
        useradd -m packer; install -o packer -m 600 /root/.npmrc /home/packer; chown -R packer . "$CHECKOUT"
        setpriv --reuid packer --regid packer --clear-groups env HOME=/home/packer bash -ec '${pack ?? ''}'
        chown -R root .
        ${install.join('\n')}`);
      assert.ok(printed.endsWith(`\n${readVersion()}\n`), printed);
      const versions = await runOnline(
        `command -v cc || true; ${asNobody} muster version; musterd --version`,
      );
      assert.equal(versions, `${readVersion()}\n`.repeat(2));
      assert.doesNotMatch(await runOnline('tar -tzf muster-*.tgz'), /^package\/(test|src|bench)\//m);
    });

    it('asks for the setup before it creates a member', async () => {
      for (const command of ['muster init', 'muster join --discover', 'musterd run'])
        await expectRefusal(command, /not set up to run a member: run "muster setup" as root\nrefused/);
      assert.equal(existsSync(path.join(upper, 'var/lib/muster')), false);
    });

    it('refuses the setup without root or apt, and from files that another user can change', async () => {
      await expectRefusal(`${asNobody} muster setup`, /needs root.*\nrefused/);
      await runOnline('mv /usr/bin/apt-get /usr/bin/apt-get.away');
      await expectRefusal('muster setup', /it has no apt.*\nrefused/);
      await runOnline('mv /usr/bin/apt-get.away /usr/bin/apt-get');
      const modules = '/usr/local/lib/node_modules';
      for (const file of [modules, `${modules}/muster/dist/setup/native/shared`]) {
        await runOnline(`chown nobody ${file}`);
        await expectRefusal('muster setup', new RegExp(`can change ${file},.*\\nrefused`));
        await runOnline(`chown root ${file}`);
      }
    });

    it('sets up the host once', async () => {
      const script = await readScript('Set up a host');
      assert.match(await runOnline(script), /this host is set up for Muster \S+\n$/);
      assert.equal(
        await runOnline(script),
        `setup: this host is already set up for Muster ${readVersion()}\n`,
      );
    });

    it('bootstraps a cluster member and runs a command in a container', async () => {
      // An upgrade installs it, and the booted host has no mirror.
      await bootAndLaunch('apt-get install -y dpkg-repack');
      // lxcfs' unit does not start on a test host, which systemd takes for a container.
      assert.match(await host.run('systemctl show --property=ExecStart lxcfs'), /--enable-loadavg/);
      await host.run('type qemu-system-x86_64');
      await host.run('grep ^root: /etc/subuid; test -s /etc/sysctl.d/40-muster.conf');
    });

    it('upgrades while the container keeps running, and refuses a downgrade', async () => {
      const container = await describeContainers(host);
      const readDaemon = () => host.run('systemctl show --value --property=MainPID muster');
      const daemon = await readDaemon();
      const inProject = `${enterProject}; export npm_config_offline=true`;
      await host.run(`${inProject}
        tar -xzf muster-*.tgz; mv muster-*.tgz old.tgz
        sed -i 's/\\("version": *"\\|^Version: \\)${readVersion()}/\\199.0.0/' package/{,dist/}package.json package/dist/setup/control
        echo next >package/dist/build-id
        tar -czf muster-99.0.0.tgz package`);
      const [install, setUp] = (await readScript('Upgrade')).split('\n');
      await host.run(`${inProject}; ${install ?? ''}`, slow);
      assert.match((await host.try('musterd run')).stderr, /set up for another build.*"muster setup"/);
      await host.run('muster exec web -- true');
      assert.equal(await readDaemon(), daemon);

      await host.run(setUp ?? '', slow);
      assert.notEqual(await readDaemon(), daemon);
      assert.equal(await host.run('/var/lib/muster-release/running/build/bin/musterd --version'), '99.0.0\n');
      await eventually('the instance', 60_000, () => host.run('muster exec web -- true'));
      assert.equal(await describeContainers(host), container);

      const older = 'npm install -g --prefix /opt/old ./old.tgz; /opt/old/bin/muster setup';
      assert.match(
        (await host.try(`${inProject}; ${older}`, slow)).stderr,
        /has Muster 99\.0\.0, which is newer/,
      );
    });

    it('rolls back to the previous package, which the setup has saved', async () => {
      const container = await describeContainers(host);
      await host.run('apt-get install -y --allow-downgrades /var/lib/muster-release/previous/*.deb', slow);
      await host.run(`${enterProject}; npm install --offline -g ./old.tgz`, slow);
      await eventually('the instance', 60_000, () => host.run('muster exec web -- true'));
      assert.equal(
        await host.run('/var/lib/muster-release/running/build/bin/musterd --version'),
        `${readVersion()}\n`,
      );
      assert.equal(await describeContainers(host), container);
    });

    it('is removed, and leaves only the audit log', async () => {
      await host.run(await readScript('Remove'));
      const left = `find /etc /usr /var -xdev -ipath '*muster*' ! -path '/var/*/apt/*' ! -type d`;
      assert.equal(await host.run(left), '/var/lib/muster/audit/audit.log\n');
      assert.equal(await describeContainers(host), '');
    });
  });

  describe('from Git', () => {
    before(startBare);
    after(cleanUp);

    it('bootstraps a cluster member and runs a command in a container', async () => {
      const printed = await runOnline(`${await readScript('From Git')}
        test -z "$(command -v cc)"
        npx muster setup --minimal
        test -z "$(command -v qemu-img)"
        npm install --save-dev typescript@${manifest.devDependencies.typescript} @types/node@${manifest.devDependencies['@types/node']}`);
      assert.match(printed, /this host is set up for Muster/);
      await bootAndLaunch('ln -s /srv/project/node_modules/.bin/muster /usr/local/bin');
    });

    it('compiles the example controller in a strict project, and runs it', async () => {
      await host.run(
        `${enterProject}
        npm pkg set type=module
        cp node_modules/muster/examples/controller/* .
        npx tsc --strict --module nodenext --target es2022 --types node controller.ts`,
        slow,
      );
      const kubectl = `KUBECONFIG=/var/lib/muster/admin.kubeconfig ${await host.share(path.join(root, 'build/bin/kubectl'))}`;
      await host.run(`${enterProject}
        ${kubectl} apply -f crd.yaml
        ${kubectl} wait --for=condition=Established -f crd.yaml
        systemd-run --unit=devbox --setenv=KUBECONFIG=/var/lib/muster/admin.kubeconfig \\
          $PWD/node_modules/node-linux-*/bin/node $PWD/controller.js`);
      const box = { apiVersion: 'example.com/v1', kind: 'DevBox', metadata: { name: 'ada' } };
      const input = JSON.stringify({ ...box, spec: { image: 'busybox', size: 'small' } });
      await host.run(`${kubectl} apply -f -`, { input });
      await host.run(
        `${kubectl} wait --for=condition=Ready --timeout=120s devbox/ada || { journalctl -u devbox; false; }`,
      );
      assert.equal(await host.run('muster exec devbox-ada -- hostname'), 'devbox-ada\n');
    });
  });
});
