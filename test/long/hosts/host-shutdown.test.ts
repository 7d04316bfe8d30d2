import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';

import { describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { root } from '../../../scripts/root.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import { describeContainers, formCluster, importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { eventually } from '../../support/eventually.ts';

const unit = 'muster-shutdown.service';
const waitMs = 180_000;
const names = ['db', 'web'] as const;

/** Stands in for a unit that instances need, and records how many containers run when it is stopped. */
const dependencyUnit = `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c 'echo "lxcfs stops with $(pgrep -cx init) containers" >>/var/stops/log'
`;

/** The priority of db comes from a profile. web takes longer, so that it would end last if both were stopped together. */
const setUpScript = `
  mkdir -m 777 /var/stops
  install -m 666 /dev/null /var/stops/log
  muster profile create first boot.autostart.priority=10
  muster launch busybox db -p default -p first
  muster launch busybox web
  muster exec db -- sh -c 'echo "::shutdown:/bin/sh -c \\"date +%s >/stopped\\"" >>/etc/inittab'
  muster exec web -- sh -c 'echo "::shutdown:/bin/sh -c \\"sleep 3; date +%s >/stopped\\"" >>/etc/inittab'
  muster restart db web`;

describe('long: the package stops instances when the host shuts down', function () {
  this.timeout(30 * 60_000);
  this.bail(true); // each test continues with the host of the one before
  const lab = new BareHosts('shutdown');
  const host = lab.host(1);
  const work = describeTestDirectory('shutdown-packages');
  let file: string;

  const waitForInstances = (): Promise<void> =>
    eventually('both instances', waitMs, async () => {
      for (const name of names) await host.run(`muster exec ${name} -- true`);
    });

  async function assertOrderlyReboot(): Promise<void> {
    const readBootId = (): Promise<string> => host.run('cat /proc/sys/kernel/random/boot_id');
    const bootId = await readBootId();
    await host.try('systemctl reboot');
    await eventually('the next boot', waitMs, async () => assert.notEqual(await readBootId(), bootId));
    await waitForInstances();
    const stoppedAt = async (name: string): Promise<number> =>
      Number(await host.run(`muster exec ${name} -- sh -c 'cat /stopped && rm /stopped'`));
    assert((await stoppedAt('web')) <= (await stoppedAt('db')), 'web stops before db');
    assert.equal(await host.run('cat /var/stops/log; : >/var/stops/log'), 'lxcfs stops with 0 containers\n');
  }

  before(async () => {
    file = (await buildPackages({ suite: 'trixie', architecture: 'amd64' }, root, work)).muster;
    await lab.create(1);
    await host.run('ip route add default dev eth0');
    await host.run('cat >/etc/systemd/system/lxcfs.service', { input: dependencyUnit });
    // Undoes the package's drop-in, which starts the real program.
    await host.run(`mkdir /etc/systemd/system/lxcfs.service.d
      printf '[Service]\\nExecStart=\\nExecStart=/bin/true\\n' >/etc/systemd/system/lxcfs.service.d/zz-test.conf`);
    await host.install([file]);
    await formCluster([host]);
    await importBusybox(host);
    await host.run(setUpScript);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log((await host.try(`journalctl -u muster -u ${unit} -n 60 -o cat`)).stdout);
  });
  after(async () => {
    await lab.remove();
    await rm(work, { recursive: true, force: true });
  });

  it("keeps instances running through a service restart, with no process left in the service's cgroup", async () => {
    const containers = await describeContainers(host);
    assert.match(await host.run('cat /proc/$(pgrep -x dnsmasq | head -1)/cgroup'), /:\/muster\/helpers$/m);
    await host.run('systemctl restart muster');
    assert.notEqual((await host.try(`systemctl restart ${unit}`)).code, 0);
    await waitForInstances();
    assert.equal(await describeContainers(host), containers);
    assert.doesNotMatch(await host.run('journalctl -u muster -o cat'), /left-over process|remains running/);
  });

  it('moves a daemon out of the service that an earlier release has left there', async () => {
    const readCgroups = (): Promise<string> => host.run('cat /proc/$(pgrep -x dnsmasq | head -1)/cgroup');
    await host.run(`
      for file in $(find /sys/fs/cgroup -path '*/system.slice/muster.service/cgroup.procs'); do
        pgrep -x dnsmasq | head -1 >$file
      done`);
    assert.match(await readCgroups(), /muster\.service/);
    await host.run('systemctl restart muster');
    await waitForInstances();
    assert.doesNotMatch(await readCgroups(), /muster\.service/);
  });

  it('is checked by muster doctor', async () => {
    const { stdout } = await host.try('muster doctor');
    assert.match(stdout, /^ok +shutdown /m);
    assert.equal(stdout.match(/^WARN +lxcfs /gm)?.length, 1);
  });

  it('stops instances in order while musterd is running', assertOrderlyReboot);

  it('stops instances in order after musterd has crashed', async () => {
    await host.run(`
      mkdir /run/systemd/system/muster.service.d
      printf '[Service]\\nRestart=no\\n' >/run/systemd/system/muster.service.d/test.conf
      systemctl daemon-reload
      kill -KILL $(systemctl show --value -p MainPID muster)`);
    await assertOrderlyReboot();
  });

  it('stops instances in order while musterd does not react to SIGTERM', async () => {
    await host.run(`
      mkdir /run/systemd/system/muster.service.d
      printf '[Service]\\nKillSignal=SIGWINCH\\nTimeoutStopSec=3s\\n' >/run/systemd/system/muster.service.d/test.conf
      systemctl daemon-reload`);
    await assertOrderlyReboot();
  });

  it('keeps instances running on package removal, and activates the unit on install while musterd is stopped', async () => {
    const containers = await describeContainers(host);
    await host.run('systemctl stop muster; apt-get remove -y muster');
    assert.equal((await host.try(`systemctl is-active ${unit}`)).stdout, 'inactive\n');
    await host.install([file]);
    assert.equal((await host.try(`systemctl is-active muster ${unit}`)).stdout, 'inactive\nactive\n');
    assert.equal(await describeContainers(host), containers);
    await assertOrderlyReboot();
  });

  it('stops instances from musterd if the shutdown unit is masked', async () => {
    await host.run(`ln -s /dev/null /run/systemd/system/${unit}; systemctl daemon-reload`);
    await host.run(`systemctl stop ${unit}; rm -rf /run/muster-shutdown`);
    assert.match((await host.try('muster doctor')).stdout, /^WARN +shutdown .*not active/m);
    await assertOrderlyReboot();
  });
});
