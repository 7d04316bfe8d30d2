import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';

import { describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import { ensureBase, ensureLayer, runOnStack } from '../../../scripts/lab/debian-layers.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { buildPackages, type Packages } from '../../../scripts/package/build-packages.ts';
import { writeBundle } from '../../../scripts/package/write-bundle.ts';
import { writeRepository } from '../../../scripts/package/write-repository.ts';
import { root } from '../../../scripts/root.ts';
import { readVersion } from '../../../src/base/release-root.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { describeContainers, formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import type { Furnishing } from '../../support/bare-hosts/host-layers.ts';
import { readSections } from '../../support/docs/read-sections.ts';
import { runPage } from '../../support/docs/run-page.ts';
import { eventually } from '../../support/eventually.ts';

const page = 'docs/how-to/install.md';
const ways = ['From a file', 'From a repository', 'From a bundle'] as const;
const afterwards = ['Start the member', 'Remove'] as const;
// A question forgets what was typed before it was asked.
const pressEnter = `{ (while sleep 0.2; do echo; done) || true; } | script -qec 'muster init' /dev/null`;
const key = 'packages@example.org';

describe('long: packages', function () {
  this.timeout(30 * 60_000);
  const lab = new BareHosts('package');
  const host = lab.host(1);
  const work = describeTestDirectory('packages');
  const env = { ...process.env, GNUPGHOME: path.join(work, 'gpg') };
  const repository = { directory: path.join(work, 'repository'), key, env };

  before(async () => {
    await rm(work, { recursive: true, force: true });
    await mkdir(env.GNUPGHOME, { recursive: true, mode: 0o700 });
    for (const owner of [key, 'stranger@example.org'])
      await runCommand('gpg', ['--batch', '--passphrase=', '--quick-generate-key', owner, 'ed25519'], {
        env,
      });
  });
  afterEach(() => lab.remove());
  after(async () => {
    await tryCommand('gpgconf', ['--kill', 'gpg-agent'], { env });
    await rm(work, { recursive: true, force: true });
  });

  async function boot(suite: string, furnishing: Furnishing): Promise<void> {
    await lab.create(1, { suite, furnishing });
    await host.run(`
      ip route add default dev eth0
      # It reaches no mirror, so apt does without what is only recommended.
      rm -r /etc/apt/sources.list /var/lib/apt/lists/*
      # The reader's folder has the same name inside as outside.
      mkdir -p ${path.dirname(lab.sharedDirectory)}
      ln -s /mnt ${lab.sharedDirectory}`);
  }

  async function follow(heading: (typeof afterwards | typeof ways)[number], variables = {}): Promise<void> {
    const steps = (await readSections(page)).get(heading) ?? [];
    assert.notEqual(steps.length, 0, heading);
    const answered = steps.map((step) =>
      step.command === 'muster init' ? { ...step, command: pressEnter } : step,
    );
    const places = new Map([['here', { launcher: host.enter(), variables }]]);
    const directory = path.join(lab.sharedDirectory, 'reader');
    await runPage({ file: page, steps: answered }, { directory, env: process.env, places });
  }

  async function handOver(file: string): Promise<void> {
    await host.run(`mkdir -p /mnt/reader; mv ${await host.share(file)} /mnt/reader`);
  }

  async function useAndRemove(): Promise<void> {
    await follow('Start the member');
    await importBusybox(host);
    assert.match(await host.run('muster launch busybox web; muster exec web -- hostname'), /^web$/m);
    await follow('Remove');
    // The reader's folder is in /var/tmp where /tmp is a tmpfs, as on Debian 13.
    const left = `find /etc /usr /var /run -xdev -ipath '*muster*' ! -path '/run/lxc/*' ! -path '/etc/apt/*' ! -path '/var/*/apt/*' \\
        ! -path '${path.dirname(lab.sharedDirectory)}' ! -path '${lab.sharedDirectory}'
      pgrep -af '[m]uster[-/]' || true; ip -br link | grep -v '^lo \\|^eth0@' || true; nft list tables`;
    const audit = ['', '/audit', '/audit/audit.log'].map((name) => `/var/lib/muster${name}\n`);
    assert.equal(await host.run('bash', { input: left }), audit.join(''));
    assert.equal(await describeContainers(host), '');
  }

  it('runs every command of its documentation page', async () => {
    assert.deepEqual([...(await readSections(page)).keys()], [...ways, ...afterwards]);
  });

  for (const suite of ['bookworm', 'trixie'])
    describe(suite, () => {
      const target = { suite, architecture: 'amd64' };
      let packages: Packages;
      before(async () => {
        packages = await buildPackages(target, root, work);
      });

      it('is installed from a file, runs a container, and leaves only the audit log', async () => {
        await boot(suite, 'for muster');
        await handOver(packages.muster);
        await follow('From a file');
        assert.equal(await host.run('type -P node npm cc || true; dpkg --verify muster'), '');
        assert.match(
          await host.run('zcat /usr/share/man/man1/muster-cluster.1.gz'),
          /^\.SS muster cluster evacuate/m,
        );
        const complete = 'COMP_WORDS=(muster laun) COMP_CWORD=1; _muster; echo "${COMPREPLY[@]}"';
        assert.equal(
          await host.run(`. /usr/share/bash-completion/completions/muster; ${complete}`),
          'launch\n',
        );
        await useAndRemove();
      });

      it('is installed from a repository, but not from one signed with an untrusted key', async () => {
        await boot(suite, 'for muster');
        const files = [packages.muster, packages.cloud];
        await writeRepository(files, repository);
        await handOver(path.join(repository.directory, 'muster.gpg'));
        await using server = await serve(repository.directory, lab.machineAddress);
        const variables = {
          REPOSITORY: `http://${lab.machineAddress}:${(server.address() as AddressInfo).port}`,
        }; // it listens
        await writeRepository(files, { ...repository, key: 'stranger@example.org' });
        await assert.rejects(follow('From a repository', variables), /is not signed/);
        await writeRepository(files, repository);
        await follow('From a repository', variables);
        assert.match(
          await host.run('apt-cache policy muster-cloud'),
          new RegExp(`Candidate: ${readVersion()}~${suite}`),
        );
        await useAndRemove();
      });

      it('is installed from a bundle on a host that has nothing', async () => {
        const isSmall = suite === 'bookworm';
        await boot(suite, 'nothing');
        await handOver(await writeBundle(packages, target, { isSmall }));
        await follow('From a bundle');
        await useAndRemove();
        if (isSmall) return;
        await host.run('/mnt/reader/muster-bundle/install muster-cloud', { timeoutMs: 900_000 });
        await host.run('type muster ceph-osd ovn-northd qemu-system-x86_64 skopeo');
      });

      it('keeps a member and its instance through a removal and a purge', async () => {
        await boot(suite, 'for muster');
        await host.run('useradd tenant; usermod --add-subuids 5000000-5000009 tenant');
        await host.install([packages.muster]);
        assert.equal(await host.run('grep -h ^root: /etc/sub[ug]id'), 'root:5000010:1000000000\n'.repeat(2));
        await formCluster([host]);
        await importBusybox(host);
        await host.run('muster launch busybox web');
        const container = await describeContainers(host);
        assert.notEqual(container, '');
        for (const [verb, then] of [
          ['remove', 'true'],
          ['purge', 'systemctl enable --now muster'],
        ]) {
          assert.match(await host.run(`apt-get ${verb} -y muster 2>&1`), /holds a member\. It stays/);
          assert.equal((await host.try('systemctl is-active muster')).stdout, 'inactive\n');
          await host.install([packages.muster]);
          await host.run(then ?? '');
          await eventually('the instance', 60_000, () => host.run('muster list | grep "^web *Running"'));
          assert.equal(await describeContainers(host), container);
        }
        await host.run('muster restart web; muster exec web -- true');
      });
    });

  it('has programs for arm64 that start', async () => {
    const { muster } = await buildPackages({ suite: 'trixie', architecture: 'arm64' }, root, work);
    await runCommand('dpkg-deb', ['--extract', muster, path.join(work, 'arm64')]);
    const libraries = ['libdqlite0', 'liblxc1t64', 'libmnl0', 'libssl3t64', 'libstdc++6'].map(
      (name) => `${name}:arm64`,
    );
    const stack = await ensureLayer(await ensureBase('trixie'), [...libraries, 'qemu-user']);
    const run = (script: string) =>
      runOnStack(stack, script, { shared: path.join(work, 'arm64/usr/lib/muster') });
    for (const name of ['muster', 'musterd'])
      assert.equal(await run(`qemu-aarch64 ./node build/app/${name}.js --version`), `${readVersion()}\n`);
    // muster-acl, muster-nodes, muster-pace and muster-sftp are libraries.
    const helpers = (await readdir(path.join(root, 'build'))).filter((name) =>
      /^muster-(?!acl|nodes|pace|sftp)/.test(name),
    );
    for (const name of helpers) {
      // Without arguments each refuses, or waits for input; a program that cannot be loaded ends with 127 or 255.
      const said = await run(
        `timeout 3 qemu-aarch64 build/${name} </dev/null 2>&1 && echo code 0 || echo code $?`,
      );
      assert.match(said, /code (0|1|2|64|124|125)\n$/, name);
      assert.doesNotMatch(said, /qemu|ELF|shared librar/, name);
    }
  });
});

async function serve(directory: string, address: string): Promise<Server> {
  const server = createServer(({ url = '' }, response) => {
    const file = createReadStream(path.join(directory, path.normalize(decodeURIComponent(url))));
    void once(file, 'open')
      .then(() => pipeline(file, response))
      .catch(() => response.writeHead(404).end());
  });
  await once(server.listen(0, address), 'listening');
  return server;
}
