import assert from 'node:assert/strict';
import path from 'node:path';

import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { furnish, mountBtrfs } from '../../support/old-hosts/furnish.ts';
import { startLxdCluster } from '../../support/old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../../support/old-hosts/old-daemon.ts';
import {
  applyImage,
  applyInstances,
  assertAnswers,
  listInstances,
} from '../../support/workloads/instances.ts';

describe('long: LXD and Incus on the hosts of a cluster', function () {
  this.timeout(400_000);
  const cluster = useTestCluster({
    name: 'oldhost',
    hasTrash: false,
    members: 1,
    async prepare(started) {
      await applyImage(started);
      await applyInstances(started, ['ours']);
    },
  });

  async function assertAnswersPing(daemon: OldDaemon, name: string): Promise<void> {
    await eventually(`ping from ${name}`, 30_000, async () => {
      const listed = await daemon.client('list', `^${name}$`, '--format=csv', '--columns=4');
      const [address = listed] = /^10\.20\d\.0\.\d+/.exec(listed) ?? [];
      const { code, stderr, stdout } = await cluster().onHost(daemon.host, ['ping', '-c1', '-W1', address]);
      assert.equal(code, 0, stderr + stdout);
    });
  }

  for (const [kind, bridge] of [
    ['lxd', '10.200.0.1/24'],
    ['incus', '10.201.0.1/24'],
  ] as const) {
    it(`runs ${kind} containers on dir and btrfs alongside Muster's containers, and cleans up`, async () => {
      const host = cluster().lab.member(1);
      const disk = path.join(cluster().lab.spec.directory, `${kind}-disk`);
      await mountBtrfs(disk);
      await using daemon = await startOldDaemon(kind, host, { directory: path.join(disk, kind) });
      await furnish([daemon], bridge);
      await daemon.client('storage', 'create', 'folder', 'btrfs', `source=${disk}/pool`);
      await daemon.client('storage', 'create', 'loop', 'btrfs', 'size=1GiB');
      for (const pool of ['default', 'folder', 'loop']) {
        await daemon.client('launch', 'busybox', `on-${pool}`, '--storage', pool);
        await assertAnswersPing(daemon, `on-${pool}`);
        assert.equal(await daemon.client('exec', `on-${pool}`, '--', 'hostname'), `on-${pool}\n`);
      }
      await assertAnswers(cluster(), await listInstances(cluster()));

      await daemon.client('pause', 'on-loop');
      await daemon.stop();
      const cgroups = ['/sys/fs/cgroup', '-maxdepth', '2', '-name', `${host.namespace}-*`];
      assert.equal(await runCommand('find', cgroups), '');
      await eventually('no loop device', 10_000, async () => {
        assert.equal(await runCommand('losetup', ['--associated', `${daemon.directory}/disks/loop.img`]), '');
      });
    });
  }

  it('forms a cluster of LXD on three hosts that have no musterd', async () => {
    const { lab } = cluster();
    const hosts = [2, 3, 4].map((index) => lab.member(index));
    for (const host of hosts) await ensureMemberNetwork(lab.spec, host);
    await using lxd = await startLxdCluster(hosts);
    await furnish(lxd.daemons);
    const [first, , last] = lxd.daemons;
    assert(first !== undefined && last !== undefined);
    await first.client('launch', 'busybox', 'far', '--target', last.host.name);
    await assertAnswersPing(last, 'far');
    assert.equal((await first.client('cluster', 'list', '--format=csv')).match(/ONLINE/g)?.length, 3);
  });
});
