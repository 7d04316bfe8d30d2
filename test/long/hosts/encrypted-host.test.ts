import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import path from 'node:path';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { readSections } from '../../support/docs/read-sections.ts';
import { eventually } from '../../support/eventually.ts';
import { gatewayAddress, hostAddress, providePackages, suite } from '../../support/stock-host/build-disk.ts';
import { stepMs, StockHost } from '../../support/stock-host/stock-host.ts';

const packages = [
  'cryptsetup',
  'clevis-luks',
  'clevis-systemd',
  ...(suite === 'bookworm' ? [] : ['systemd-cryptsetup']),
];

// The disk is a loop file, so that one search covers it and the plain root file system.
const diskScript = `
truncate -s 6G /luks.img
printf '[Service]\\nType=oneshot\\nExecStart=losetup %s /luks.img\\n[Install]\\nWantedBy=multi-user.target\\n' "$DISK" >/etc/systemd/system/disk.service
systemctl enable --now disk.service`;

describe('long: a host in QEMU with LUKS, Clevis and Tang', function () {
  this.timeout(4 * stepMs);
  this.bail(true); // each case continues from the previous one
  const host = new StockHost('luks');
  const keys = path.join(host.directory, 'tang');
  const [secret = '', marker = '', control = ''] = Array.from({ length: 3 }, () =>
    randomBytes(12).toString('hex'),
  );
  let tang: ChildProcess | undefined;
  const muster = (line: string, input?: string) => host.muster(line.split(' '), input);
  const startTang = () => {
    tang = host.startNeighbor(
      'socat',
      `TCP-LISTEN:7500,bind=${gatewayAddress},reuseaddr,fork`,
      `EXEC:/usr/libexec/tangd ${keys}`,
    );
  };
  const listCommands = async (heading: string) =>
    ((await readSections('docs/how-to/encrypt-hosts.md')).get(heading) ?? assert.fail(heading)).map(
      ({ command }) => command,
    );
  const untilServing = () =>
    eventually('the instance', stepMs, async () =>
      assert.equal((await muster('exec db -- cat /marker')).trim(), marker),
    );

  before(async () => {
    const [{ muster: deb }] = await Promise.all([
      buildPackages({ suite, architecture: 'amd64' }),
      host.create('plain'),
    ]);
    await host.upload(...globSync(`${await providePackages(packages)}/*.deb`));
    await host.install(deb);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(this.currentTest.err, await host.run('systemctl list-jobs; journalctl -n 60 -o cat'));
  });
  after(async () => {
    tang?.kill();
    await host.remove();
  });

  it('encrypts the data directory as the how-to says, and reports it', async () => {
    const script =
      'mkdir "$0"; jose jwk gen -i \'{"alg":"ECMR"}\' -o "$0/a.jwk"; jose jwk gen -i \'{"alg":"ES512"}\' -o "$0/b.jwk"; jose jwk thp -a S256 -i "$0/b.jwk"';
    const thumbprint = (await runCommand('sh', ['-ec', script, keys])).trim();
    startTang();
    const variables = `DISK=/dev/loop7 PASSPHRASE=recovery TANG=http://${gatewayAddress}:7500 THUMBPRINT=${thumbprint}`;
    await host.run([variables, diskScript, ...(await listCommands('Use LUKS with Tang'))].join('\n'));
    const preseed = {
      config: { 'core.https_address': `${hostAddress}:8443` },
      cluster: { enabled: true, server_name: 'host1' },
      storage_pools: [{ name: 'local', driver: 'btrfs', config: { size: '2GiB' } }],
    };
    await host.run('fallocate -l 16M /swap; chmod 600 /swap; mkswap /swap; swapon /swap');
    await host.run('muster init --preseed -', JSON.stringify(preseed));
    await host.fetchKubeconfig();
    for (const command of await listCommands('Check'))
      await eventually(command, stepMs, async () =>
        assert.match(await host.kubectl(command.replaceAll("'", '').split(' ').slice(1)), /Encrypted/),
      );
    assert.match(await host.run('muster doctor || :; swapoff /swap'), /swap on host1 is not encrypted/);
  });

  it('starts its instance after a reboot, without a password', async () => {
    const image = path.join(host.directory, 'busybox.tar.xz');
    await buildBusyboxImage(image);
    await muster(`image import ${image} --alias busybox`);
    await host.kubectl(['create', 'secret', 'generic', 'db', `--from-literal=password=${secret}`]);
    await muster('launch busybox db --no-wait');
    await host.kubectl(['wait', '--for=condition=Ready', 'instance/db', '--timeout=14m']);
    await muster('exec db -- tee /marker', marker);
    await host.reboot();
    await untilServing();
  });

  it("has neither a Secret, the CA key nor the instance's data in its raw disk", async () => {
    const keyLine = (
      await host.run(`echo ${control} >/control; sync; sed -n 3p /var/lib/muster/cluster.key`)
    ).trim();
    assert.equal(keyLine.length, 64);
    await host.cutPower();
    const patterns = [secret, btoa(secret), marker, keyLine, control].flatMap((one) => ['-e', one]);
    const found = await runCommand('grep', ['-aoF', ...patterns, path.join(host.directory, 'disk.qcow2')], {
      timeoutMs: stepMs,
    });
    assert.deepEqual(new Set(found.trim().split('\n')), new Set([control]));
  });

  it('reports why it waits without Tang, and starts once Tang is back', async () => {
    tang?.kill();
    await host.powerOn();
    const reason = /\/var\/lib\/muster is locked: the encrypted volume muster is not open.*Tang/;
    await eventually('the reason', stepMs, async () =>
      assert.match(await host.run('journalctl -b -u muster-unlock -o cat'), reason),
    );
    for (const command of ['muster doctor', 'muster init --preseed /dev/null'])
      assert.match(await host.run(`! ${command} 2>&1`), reason);
    assert.equal(await host.run('ls -A /var/lib/muster'), '');
    // By default, systemd gives up on the device after 90 s.
    assert.match(
      await host.run('systemctl show -P JobRunningTimeoutUSec dev-mapper-muster.device'),
      /infinity/,
    );
    startTang();
    await untilServing();
    await host.run('systemctl is-active muster-shutdown');
  });
});
