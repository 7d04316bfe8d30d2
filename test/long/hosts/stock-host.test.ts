import assert from 'node:assert/strict';
import path from 'node:path';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { eventually } from '../../support/eventually.ts';
import { provideDebianImage } from '../../support/images/debian-image.ts';
import { provideUbuntuLikeImage } from '../../support/images/stock-images.ts';
import { hostAddress, suite } from '../../support/stock-host/build-disk.ts';
import { provideCurrentRunc } from '../../support/stock-host/current-runc.ts';
import { stepMs, StockHost } from '../../support/stock-host/stock-host.ts';

// The pause makes the order visible: a container that is told to stop too early logs its beginning before the other's end.
const stopLogUnit = `[Service]
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c 'date +%%s >/root/stopped; sleep 5; date +%%s >>/root/stopped'
`;

const runcScript = `
mkdir -p /opt/bundle/rootfs/bin
cd /opt/bundle
tar -xf /opt/runc.tar -C /opt
cp /opt/busybox rootfs/bin/cat
/opt/runc/bin/runc spec
sed -i -e 's|"terminal": true|"terminal": false|' -e 's|"sh"|"/bin/cat", "/proc/sys/net/ipv4/ip_unprivileged_port_start"|' \\
  -e 's|"linux": {|&"sysctl": {"net.ipv4.ip_unprivileged_port_start": "80"},|' config.json
/opt/runc/bin/runc run nested </dev/null
`;

describe(`long: the package on a stock Debian host (${suite}) in QEMU`, function () {
  this.timeout(4 * stepMs);
  this.bail(true); // each case continues where the one before it ended
  const host = new StockHost('stock');
  let deb = '';
  const muster = (line: string, input?: string) => host.muster(line.split(' '), input);
  const inside = async (name: string, script: string) =>
    (await host.muster(['exec', name, '--', 'sh', '-ec', script])).trim();
  const read = async (name: string) => JSON.parse(await muster(`info ${name} -o json`)) as Instance;
  const listDenials = () => host.run(`journalctl -b -k -o cat | grep 'apparmor="DENIED"' || :`);
  const listCompiled = () =>
    host.run(
      `find /var/cache/apparmor /var/cache/lxc -type f -name '*muster*' -printf '%p %T@\\n' 2>/dev/null | sort`,
    );

  /** The command's own wait is too short for an emulated host. */
  async function launch(line: string): Promise<void> {
    await muster(`launch ${line} --no-wait`);
    await host.kubectl([
      'wait',
      '--for=condition=Ready',
      `instance/${line.split(' ')[1] ?? ''}`,
      '--timeout=14m',
    ]);
  }

  async function assertBooted(name: string): Promise<void> {
    const state = 'systemctl is-system-running --wait || systemctl --failed --no-legend';
    assert.equal(await inside(name, state), 'running');
    const address = (await read(name)).status?.addresses?.find(({ family }) => family === 'inet')?.address;
    assert(address !== undefined, `${name} has no IPv4 address`);
    await host.run(`ping -c 1 -W 30 ${address}`);
  }

  async function assertLimits(name: string): Promise<void> {
    assert.match(await inside(name, 'free -m'), /^Mem: +512 /m);
    assert.equal(await inside(name, 'nproc'), '1');
    const [own = '', load = ''] = (await inside(name, 'cat /proc/uptime /proc/loadavg')).split('\n');
    const [hosts = '', hostLoad = ''] = (await host.run('cat /proc/uptime /proc/loadavg')).split('\n');
    assert(Number.parseFloat(own) < Number.parseFloat(hosts) - 20, `up ${own} s, and the host ${hosts} s`);
    const countTasks = (text: string): number => Number(/\/(\d+)/.exec(text)?.[1]);
    assert(countTasks(load) < countTasks(hostLoad) / 2, `load ${load}, and the host ${hostLoad}`);
  }

  before(async () => {
    ({ muster: deb } = await buildPackages({ suite, architecture: 'amd64' }));
    await Promise.all([provideDebianImage([], 13), provideUbuntuLikeImage(), provideCurrentRunc()]);
    await host.create('plain');
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(this.currentTest.err, (await host.readConsole()).slice(-500));
    console.log(await host.run('journalctl -u "muster*" -n 20 -o cat'), await listDenials());
  });
  after(() => host.remove());

  it('boots with systemd, udev, cgroup v2 and AppArmor', async () => {
    const script = `systemctl is-system-running --wait; systemctl is-active systemd-udevd
      stat -fc %T /sys/fs/cgroup; cat /sys/module/apparmor/parameters/enabled /proc/sys/fs/inotify/max_user_instances`;
    assert.equal(await host.run(script), 'running\nactive\ncgroup2fs\nY\n128\n');
  });

  it('installs the package, which raises the inotify limit', async () => {
    await host.install(deb);
    assert(Number(await host.run('cat /proc/sys/fs/inotify/max_user_instances')) >= 1_024);
  });

  it('founds a cluster with "muster init"', async () => {
    const preseed = {
      config: { 'core.https_address': `${hostAddress}:8443` },
      cluster: { enabled: true, server_name: 'host1' },
      storage_pools: [{ name: 'local', driver: 'btrfs', config: { size: '8GiB' } }],
    };
    await host.run('muster init --preseed -', JSON.stringify(preseed));
    await host.fetchKubeconfig();
    const { metadata, rootfs } = await provideUbuntuLikeImage();
    const busybox = path.join(host.directory, 'busybox.tar.xz');
    await buildBusyboxImage(busybox);
    await muster(`image import ${await provideDebianImage([], 13)} --alias debian`);
    await muster(`image import ${metadata} ${rootfs} --alias ubuntu`);
    await muster(`image import ${busybox} --alias busybox`);
    const hostAccess = [{ instances: ['default/*'], nesting: true, privileged: true, tpm: true }];
    await host.kubectl([
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { hostAccess } }),
    ]);
  });

  it('launches a Debian container, which sees its own limits', async () => {
    await launch('debian db -c limits.memory=512MiB -c limits.cpu=1 -c boot.autostart.priority=10');
    await assertBooted('db');
    await assertLimits('db');
    assert.equal(await inside('db', ': </dev/fuse; : </dev/net/tun; stat -fc %T /dev/mqueue'), 'mqueue');
  });

  it('loads the kernel module for a TPM on demand', async () => {
    await host.kubectl([
      'patch',
      'instance',
      'db',
      '--type=merge',
      '-p',
      '{"spec":{"devices":{"trust":{"type":"tpm"}}}}',
    ]);
    // On an emulated CPU swtpm can miss the kernel's deadline for its first answer, and the agent retries.
    await eventually('a TPM', stepMs, () => inside('db', 'test -c /dev/tpm0'));
  });

  it('launches an Ubuntu-like container, with its default user and SSH host keys', async () => {
    await launch('ubuntu web -c limits.memory=512MiB -c limits.cpu=1');
    await assertBooted('web');
    await assertLimits('web');
    const script = 'id -un 1000; test -s /etc/ssh/ssh_host_ed25519_key; systemctl is-active ssh';
    assert.equal(await inside('web', script), 'debian\nactive');
    assert.equal(await listDenials(), '');
  });

  it('compiles one AppArmor profile for all containers, and cleans up after a deleted container', async () => {
    const listLoaded = () =>
      host.run('cd /sys/kernel/security/apparmor; sort profiles; ls policy/namespaces');
    const compiled = await listCompiled();
    const loaded = await listLoaded();
    assert.equal(compiled.trim().split('\n').length, 1);
    await launch('busybox brief');
    const label = await host.run(`cat /proc/${(await read('brief')).status?.pid ?? 0}/attr/current`);
    assert.match(label, /^muster-container-\w+\/\/&:muster-\w+:unconfined \(enforce\)/);
    await muster('delete brief --force');
    assert.deepEqual([await listCompiled(), await listLoaded()], [compiled, loaded]);
  });

  it('boots a privileged Debian container, which stays confined', async () => {
    await launch('debian root -c security.privileged=true');
    await assertBooted('root');
    await inside('root', 'export LIBMOUNT_FORCE_MOUNT2=always; unshare -m mount --rbind /srv /mnt');
    // Debian 12's parser turns the rules for read-only remounts into rules for any read-only mount.
    const mountProc = `mount ${suite === 'bookworm' ? '-w ' : ''}-t proc proc /mnt`;
    for (const escape of [mountProc, 'mount --rbind / /mnt', 'echo h >/proc/sysrq-trigger'])
      await assert.rejects(inside('root', `export LIBMOUNT_FORCE_MOUNT2=always; ${escape}`), escape);
    await muster('delete root --force');
  });

  it('runs current runc in a container with nesting', async () => {
    await launch('debian nest -c security.nesting=true');
    await muster(`file push ${await provideCurrentRunc()} nest/opt/runc.tar`);
    await muster('file push /bin/busybox nest/opt/busybox');
    assert.equal(await inside('nest', runcScript), '80');
    await muster('delete nest --force');
  });

  it('keeps containers and their view of the limits through a restart of musterd', async () => {
    const { status } = await read('db');
    await host.run('systemctl restart muster');
    await eventually('exec after the restart', stepMs, () => assertLimits('db'));
    assert.equal((await read('db')).status?.pid, status?.pid);
    assert.doesNotMatch(await host.run('journalctl -b -u muster -o cat'), /left-over process/);
  });

  it('has nothing for "muster doctor" to report about containers', async () => {
    assert.doesNotMatch(await host.run('muster doctor || :'), /^(?!ok).*(lxcfs|inotify|shutdown|leads)/im);
  });

  for (const { situation, prepare } of [
    { situation: 'while musterd runs', prepare: 'true' },
    { situation: 'while musterd is stopped', prepare: 'systemctl stop muster' },
  ]) {
    it(`stops the containers in order at a reboot ${situation}, and brings them back`, async () => {
      const hostKey = await inside('web', 'cat /etc/ssh/ssh_host_ed25519_key.pub');
      const compiled = await listCompiled();
      for (const name of ['db', 'web']) {
        const script =
          'cat >/run/systemd/system/stop-log.service; rm -f /root/stopped; systemctl start stop-log';
        await host.muster(['exec', name, '--', 'sh', '-ec', script], stopLogUnit);
      }
      await host.run(prepare);
      await host.reboot();
      const bootedAtMs = Number(await host.run(`awk '/^btime/ { print $2 }' /proc/stat`)) * 1_000;
      const stale: string[] = [];
      await eventually('running containers', stepMs, async () => {
        const found = await Promise.all(['db', 'web'].map(read));
        for (const { metadata, status } of found)
          if (status?.state === 'Running' && Date.parse(status.startedAt ?? '') < bootedAtMs)
            stale.push(metadata.name);
        for (const { status } of found)
          assert.equal(status?.conditions?.find(({ type }) => type === 'Ready')?.status, 'True');
        await inside('web', 'true');
      });
      assert.deepEqual(stale, []);
      const readStop = async (name: string) =>
        (await inside(name, 'cat /root/stopped')).split('\n').map(Number);
      const [, webEnd = Infinity] = await readStop('web');
      const [dbBegin = 0, dbEnd] = await readStop('db');
      assert(
        webEnd <= dbBegin && dbEnd !== undefined,
        `web stopped at ${webEnd}, db from ${dbBegin} to ${dbEnd}`,
      );
      for (const name of ['db', 'web']) {
        await assertBooted(name);
        await assertLimits(name);
      }
      assert.equal(await inside('web', 'cat /etc/ssh/ssh_host_ed25519_key.pub'), hostKey);
      await inside('db', 'test -c /dev/tpm0');
      assert.equal(await listCompiled(), compiled);
      assert.equal(await host.run('systemctl --failed --no-legend'), '');
    });
  }
});
