import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import path from 'node:path';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { hostAddress, providePackages } from '../../support/stock-host/build-disk.ts';
import { clusterNic } from '../../support/stock-host/emulator.ts';
import { stepMs, StockHost } from '../../support/stock-host/stock-host.ts';
import { buildInstance } from '../../support/workloads/instances.ts';

/** Longer than the interval at which a member compares sysctls. */
const comparisonMs = 20_000;
const parent = clusterNic.name;

const instances = ['default/*'];

const networks = {
  wide: {
    type: 'bridge',
    bridge: { mode: 'vxlan' },
    grants: [{ instances, listenAddresses: ['203.0.113.10/32'] }],
  },
  lan: { type: 'host-bridge', parent: 'br0' },
  mac: { type: 'macvlan', parent },
  tagged: { type: 'macvlan', parent, vlan: 7 },
  ip: { type: 'ipvlan', parent: 'spare0', unfilteredInstances: instances },
  route: { type: 'routed', grants: [{ instances, routes: ['192.0.2.0/24'] }] },
  pair: { type: 'p2p' },
};

const nic = (network: keyof typeof networks, settings = {}) =>
  ({ type: 'nic', nic: { network, ...settings } }) as const;
const guests = {
  web: { eth0: nic('wide'), eth1: nic('lan'), eth2: nic('mac'), eth3: nic('tagged') },
  db: {
    eth0: nic('route', { ipv4Address: '192.0.2.7' }),
    eth1: nic('pair'),
    eth2: nic('ip'),
  },
};

describe('long: an ordinary day on a Debian 13 host with systemd and udev', function () {
  this.timeout(4 * stepMs);
  this.bail(true); // each case continues where the one before it ended
  const host = new StockHost('day');
  const muster = (line: string) => host.muster(line.split(' '));
  const readEvents = (reason: string) =>
    host.kubectl([
      'get',
      'events',
      '-A',
      `--field-selector=reason=${reason}`,
      '-o=jsonpath={.items[*].message}',
    ]);
  const apply = (items: readonly object[]) =>
    host.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const untilReady = (kind = 'instances') =>
    host.kubectl(['wait', '--for=condition=Ready', kind, '--all', '--timeout=8m']);

  /** The commands' own waits are too short for an emulated host. */
  async function setRunning(running: boolean): Promise<void> {
    await muster(`${running ? 'start' : 'stop --force'} web db --no-wait`);
    const state = running ? 'Running' : 'Stopped';
    await host.kubectl([
      'wait',
      `--for=jsonpath={.status.state}=${state}`,
      'instances',
      '--all',
      '--timeout=8m',
    ]);
  }

  async function assertNoRepair(): Promise<void> {
    await host.run('udevadm settle');
    await untilReady();
    await elapse(comparisonMs, 'absence');
    assert.equal((await readEvents('Repaired')) + (await readEvents('RepairFailed')), '');
  }

  before(async () => {
    const [{ muster: deb }] = await Promise.all([
      buildPackages({ suite: 'trixie', architecture: 'amd64' }),
      host.create('plain'),
    ]);
    await host.upload(...globSync(`${await providePackages(['linux-sysctl-defaults'])}/*.deb`));
    await host.install(deb);
    await host.run(`systemctl restart systemd-sysctl; ip link set ${parent} up
      ip link add br0 up type bridge; ip link add spare0 up type dummy`);
    const preseed = {
      config: { 'core.https_address': `${hostAddress}:8443` },
      cluster: { enabled: true, server_name: 'host1' },
      storage_pools: [{ name: 'local', driver: 'dir' }],
    };
    await host.run('muster init --preseed -', JSON.stringify(preseed));
    await host.fetchKubeconfig();
    const busybox = path.join(host.directory, 'busybox.tar.xz');
    await buildBusyboxImage(busybox);
    await muster(`image import ${busybox} --alias busybox`);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(this.currentTest.err, await host.kubectl(['events', '-A']));
  });
  after(() => host.remove());

  it('has a udev that sets rp_filter on each new interface', async () => {
    const script = `echo 0 >/proc/sys/net/ipv4/conf/default/rp_filter; ip link add probe0 type dummy; udevadm settle
      cat /proc/sys/net/ipv4/conf/probe0/rp_filter; ip link delete probe0; systemctl restart systemd-sysctl`;
    assert.equal(await host.run(script), '2\n');
  });

  it('repairs nothing when instances start with each type of NIC, an ACL and a forward', async () => {
    await apply(
      Object.entries(networks).map(([name, spec]) => ({
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Network',
        metadata: { name },
        spec,
      })),
    );
    await untilReady('networks');
    await muster('network acl create web --selector app=web');
    await muster('network acl rule add web ingress action=allow protocol=tcp destination_port=80');
    await muster('network forward create www wide 203.0.113.10 app=web --port 80');
    const items = Object.entries(guests).map(([name, devices]) => ({
      ...buildInstance(name, { devices }),
      metadata: { name, labels: { app: name } },
    }));
    await apply(items);
    await assertNoRepair();
  });

  it('repairs nothing after the routine work of systemd and udev', async () => {
    await host.run(`systemctl daemon-reload; udevadm control --reload
      for action in change add; do udevadm trigger --settle --action=$action --subsystem-match=net; done
      systemctl restart systemd-sysctl systemd-udevd; systemctl start systemd-networkd; systemctl daemon-reexec`);
    await assertNoRepair();
  });

  it('repairs nothing when instances stop and start, and their NICs and rules change', async () => {
    await setRunning(false);
    await setRunning(true);
    await muster('network acl rule add web ingress action=allow protocol=tcp destination_port=443');
    await muster('device remove web eth1');
    await muster('device add db eth3 nic network=mac');
    await assertNoRepair();
  });

  it('repairs nothing after a restart of musterd', async () => {
    await host.run('systemctl restart muster');
    await eventually('exec after the restart', stepMs, () => muster('exec web -- true'));
    await assertNoRepair();
  });

  it('still repairs a filter that is switched off', async () => {
    await host.run('echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter');
    await eventually('the Event', stepMs, async () =>
      assert.match(await readEvents('Repaired'), /rp_filter/),
    );
  });
});
