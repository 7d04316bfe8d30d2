import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { writeBundle } from '../../../scripts/package/write-bundle.ts';
import { writeRepository } from '../../../scripts/package/write-repository.ts';
import type { BareHost } from '../../support/bare-hosts/bare-host.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { runSection } from '../../support/docs/run-section.ts';
import { eventually } from '../../support/eventually.ts';
import { maasKey, startMaas, type MaasMachine, type TestMaas } from '../../support/servers/maas-server.ts';
import { serveDirectory, type ServedDirectory } from '../../support/servers/serve-directory.ts';

const target = { suite: 'trixie', architecture: 'amd64' } as const;
// The disks and the network of a test host are the machine's business.
const seedScript = `
  mkdir -p /var/lib/cloud/seed/nocloud
  cat >/var/lib/cloud/seed/nocloud/user-data
  echo "instance-id: $(hostname)" >/var/lib/cloud/seed/nocloud/meta-data
  printf '%s\\n' 'datasource_list: [NoCloud]' 'network: {config: disabled}' 'growpart: {mode: "off"}' 'resize_rootfs: false' \\
    'preserve_hostname: true' 'apt: {preserve_sources_list: true}' >/etc/cloud/cloud.cfg.d/99-test.cfg
  rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
  systemctl --no-block reboot`;

describe('long: hosts from MAAS', function () {
  this.timeout(20 * 60_000);
  const hosts = new BareHosts('maas');
  const reader = path.join(hosts.sharedDirectory, '..', 'reader');
  const kubeconfig = path.join(reader, 'rack.kubeconfig');
  const machines: readonly MaasMachine[] = [
    { id: 'other', zone: 'west', tags: [], status: 'Ready' },
    { id: 'aa1', zone: 'west', tags: ['muster'], status: 'Ready' },
    { id: 'bb2', zone: 'north', tags: ['muster'], status: 'Ready' },
    { id: 'cc3', zone: 'east', tags: [], status: 'Ready' },
  ];
  const booted: { readonly id: string; readonly host: BareHost }[] = [];
  const started = new AsyncDisposableStack();
  let maas: TestMaas;
  let served: ServedDirectory;
  let bundle = '';

  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const [program, ...first] = musterProgram();
  const attempt = (line: string) =>
    tryCommand(program, [...first, ...line.split(' ')], { env, timeoutMs: 600_000 });
  async function muster(line: string, wanted = 0): Promise<string> {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, wanted, stdout + stderr);
    return stdout + stderr;
  }
  const listTaken = () => machines.filter(({ status }) => status !== 'Ready').map(({ id }) => id);

  async function deploy({ id }: MaasMachine, userData: string): Promise<readonly string[]> {
    const host = hosts.host(booted.length + 1);
    await hosts.add(booted.push({ id, host }), { packages: ['cloud-init'] });
    await host.try(seedScript, { input: userData });
    return [host.address];
  }

  before(async () => {
    await hosts.create(0, { packages: ['cloud-init'] });
    started.defer(() => hosts.remove());
    const directory = path.join(reader, '..', 'served');
    const keys = path.join(reader, '..', 'keys');
    for (const made of [reader, keys]) await mkdir(made, { mode: 0o700 });
    const gpgEnv = { ...process.env, GNUPGHOME: keys };
    started.defer(async () => {
      await tryCommand('gpgconf', ['--kill', 'all'], { env: gpgEnv });
    });
    await runCommand(
      'gpg',
      ['--batch', '--passphrase=', '--quick-generate-key', 'test@example.com', 'ed25519'],
      { env: gpgEnv },
    );
    const packages = await buildPackages(target, undefined, directory);
    await writeRepository([packages.muster], { directory, key: 'test@example.com', env: gpgEnv });
    await copyFile(path.join(directory, 'muster.gpg'), path.join(reader, 'muster.gpg'));
    await writeFile(path.join(reader, 'maas.key'), `${maasKey}\n`);
    served = started.use(await serveDirectory(directory, hosts.machineAddress));
    bundle = await served.locate(await writeBundle(packages, target, { isSmall: true }));
    const release = async ({ id }: MaasMachine) => booted.findLast((one) => one.id === id)?.host.powerOff();
    maas = started.use(await startMaas({ machines, deploy, release }));
  });

  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const { host } of booted)
      console.log((await host.try('tail -n 30 /var/log/cloud-init-output.log')).stdout);
  });

  after(() => started.disposeAsync());

  it('creates a cluster of MAAS machines, and releases them, as documented', async () => {
    const said = await runSection('docs/how-to/make-hosts.md', 'Machines of a MAAS server', musterProgram(), {
      directory: reader,
      env: { ...process.env, MAAS: maas.url, REPOSITORY: served.url },
      stepSeconds: 600,
    });
    assert(maasKey.split(':').every((part) => !said.includes(part)));
    assert.deepEqual(listTaken(), ['aa1', 'bb2']);
    assert.match(
      await muster('host list'),
      /m1 +maas +node-aa1 +Online .* west\nm2 +maas +node-bb2 +Online .* north\n$/,
    );
    assert.deepEqual(
      [statSync(kubeconfig).mode & 0o777, existsSync(`${kubeconfig}.founding`)],
      [0o600, false],
    );
    for (const { host } of booted.slice(0, 2)) {
      assert.match(
        await host.run('cloud-init status --wait || true; cat /run/cloud-init/result.json'),
        /"errors": \[\]/,
      );
      assert.doesNotMatch(await host.run('cat /var/log/cloud-init-output.log'), /eyJ|[0-9a-f]{64}/);
    }
  });

  it('resumes provisioning after the command was killed, installing from a bundle', async () => {
    const line = `host create m4 --from maas --zone east --bundle ${bundle}`;
    const before = maas.changes.length;
    const cut = spawn(program, [...first, ...line.split(' ')], { env, stdio: 'ignore' });
    await eventually('it is deployed', 60_000, () =>
      Promise.resolve().then(() => assert.equal(maas.changes.length, before + 2)),
    );
    cut.kill('SIGKILL');
    await once(cut, 'exit');
    assert.match(await muster('host list'), /m4 +maas +NotJoined/);
    for (const _time of [1, 2]) assert.match(await muster(line), /m4: joined at/);
    assert.deepEqual(maas.changes.slice(before), ['allocate cc3', 'deploy cc3']);
  });

  it('leaves neither a record nor a token of a host for which there is no machine', async () => {
    assert.match(
      await muster('host create m5 --from maas --tag none --preinstalled', 1),
      /No available machine/,
    );
    assert.doesNotMatch((await muster('host list')) + (await muster('cluster list-tokens')), /m5/);
  });

  it('refuses a package with a wrong checksum, and abandons a cluster that was not bootstrapped', async () => {
    const place = `--new-cluster ${reader}/other.kubeconfig`;
    const wrong = bundle.replace(/=.*/, `=${'0'.repeat(64)}`);
    assert.match(
      await muster(`host create x1 --from maas --bundle ${wrong} --timeout 5 ${place}`, 1),
      /--timeout/,
    );
    await eventually('cloud-init fails', 180_000, async () => {
      assert.match(
        (await booted.at(-1)?.host.run('cat /var/log/cloud-init-output.log; ! command -v muster')) ?? '',
        /Hash Sum mismatch/,
      );
    });
    await muster(`host delete x1 --yes ${place}`);
    assert.deepEqual(listTaken(), ['aa1', 'bb2', 'cc3']);
  });

  it('deletes only what it has made, and a whole cluster only by force', async () => {
    assert.match(await muster('host delete m2 m9 --yes', 2), /host m9 was not created/);
    assert.match(await muster('host delete m1 m2 m4 --yes', 2), /delete the cluster/);
    await muster('host delete m1 m2 m4 --yes --force');
    assert.deepEqual(listTaken(), []);
  });
});
