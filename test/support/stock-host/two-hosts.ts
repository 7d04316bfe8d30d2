import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, describeNetwork } from '../../../scripts/lab/spec.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster, TestClusterOptions } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { useNfsCluster, type NfsCluster } from '../nfs/nfs-cluster.ts';
import { provideHostDisk, suite } from './build-disk.ts';
import { clusterNic, type HostCpu } from './emulator.ts';
import { stepMs, StockHost } from './stock-host.ts';

// The emulators have a raised priority, and would starve the voters.
const priorityScript = '[ ! -e /proc/$0/autogroup ] || echo -15 >/proc/$0/autogroup; renice -n -15 -g $0';

export interface TwoHosts {
  readonly cluster: NfsCluster;
  readonly newer: StockHost;
  readonly older: StockHost;
}

/**
 * A cluster with two emulated hosts, which run the package on kernels of their own with KVM. Each host's member has the host's
 * name, and the pool "shared" is on NFS. Three members on this machine have the votes and get no instances, because a busy
 * emulated host misses Raft's deadlines.
 */
export function useTwoHosts({ name }: Pick<TestClusterOptions, 'name'>): TwoHosts {
  const newer = new StockHost(`${name}-new`);
  const older = new StockHost(`${name}-old`);
  // Before the cluster's own hook, because the hosts use its network and its NFS server.
  after(() => Promise.all([newer.remove(), older.remove()]));
  // Debian 12's Ganesha gives a wrong answer to READ_PLUS of NFS 4.2, which Linux sends since 6.6.
  const cluster = useNfsCluster(['shared'], { name, members: 3 }, ['vers=4.1']);
  before(async () => {
    const { muster: deb } = await buildPackages({ suite, architecture: 'amd64' });
    // Both hosts would otherwise build it at once.
    await provideHostDisk(true);
    for (const member of await cluster().lab.listMembers())
      await runCommand('sh', ['-ec', priorityScript, `${(await cluster().pidOf(member)).pid}`]);
    const voter = JSON.stringify({ spec: { scheduling: 'manual', roles: ['control-plane'] } });
    await cluster().kubectl(['patch', 'member/n1', 'member/n2', 'member/n3', '--type=merge', '-p', voter]);
    await runMuster(cluster(), ['cluster', 'set', 'cluster.offline_threshold=60']);
    const add = async (host: StockHost, cpu: HostCpu, number: number) => {
      await host.create(cpu);
      await host.install(deb);
      await join(cluster(), host, `${describeNetwork(cluster().lab.spec)}.${number}`);
    };
    await Promise.all([add(newer, 'kvm', 101), add(older, 'olderKvm', 102)]);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(this.currentTest.err);
    for (const host of [newer, older])
      console.log(await host.run('journalctl -u "muster*" -n 20 -o cat').catch(() => host.readConsole()));
  });
  return { cluster, newer, older };
}

async function join(cluster: TestCluster, host: StockHost, address: string): Promise<void> {
  const token = (await runMuster(cluster, ['cluster', 'add', host.name, '--quiet'])).trim();
  await host.connect(describeHub(cluster.lab.spec));
  // All hosts resume from a copy of one disk, and an NFS server tells its clients apart by their names.
  await host.run(`
    hostname ${host.name}; hostname >/etc/hostname; echo "127.0.1.1 ${host.name}" >>/etc/hosts
    printf 'auto ${clusterNic.name}\\niface ${clusterNic.name} inet static\\n  address ${address}/24\\n  hwaddress %s\\n' \\
      "$(printf '02:00:00:00:00:%02x' ${address.split('.').at(-1)})" >>/etc/network/interfaces
    ifup ${clusterNic.name}
    echo i6300esb >/etc/modules-load.d/watchdog.conf; modprobe i6300esb
    sync
    muster join --token ${token} --address ${address}:8443`);
  await eventually(`${host.name} reports KVM`, stepMs, async () =>
    assert.equal((await cluster.get(members, host.name)).status?.virtualMachines, 'kvm'),
  );
}
