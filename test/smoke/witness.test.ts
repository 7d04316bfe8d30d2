import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { isTrue } from '../../src/api/conditions.ts';
import { clusters, images, members, networks, storagePools } from '../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { lxdPrograms } from '../support/old-hosts/old-programs.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { applyNetwork, launchGuests, untilReaches, type Guest } from '../support/workloads/networks.ts';

describe('smoke: two differently configured hosts, and a leader that becomes their witness', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smwit', members: 3, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const refusalOf = async (line: string) => (await tryMuster(cluster(), line.split(' '))).stderr;
  const untilPartsOn = (names: readonly string[]) =>
    eventually('the pools, networks and images', 90_000, async () => {
      const lists = await Promise.all([storagePools, networks, images].map((kind) => cluster().list(kind)));
      for (const { status } of lists.flat()) {
        assert.deepEqual(status.members.map(({ name }) => name).toSorted(), names, JSON.stringify(status));
        assert(isTrue(status, 'Ready'), JSON.stringify(status));
      }
    });
  let [web, db] = [] as unknown as [Guest, Guest];

  it('gives a pool another size on one member', async () => {
    await muster('storage create fast btrfs size=256MiB');
    assert.match(await refusalOf('storage set fast size=128MiB --target n3'), /cannot shrink/);
    await muster('storage set fast size=512MiB --target n3');
    await eventually('the sizes', 60_000, async () => {
      const { members: parts = [] } = (await cluster().get(storagePools, 'fast')).status ?? {};
      const sizes = parts.map(({ name, totalBytes = 0 }) => [name, totalBytes / 2 ** 20]);
      assert.deepEqual(Object.fromEntries(sizes), { n1: 256, n2: 256, n3: 512 });
    });
  });

  it('connects instances on two members through a fan network', async () => {
    await applyNetwork(cluster(), 'fan', { type: 'bridge', bridge: { mode: 'fan' } });
    const nic = { network: 'fan' };
    [web, db] = await launchGuests(cluster(), [
      { name: 'web', member: 'n2', nic },
      { name: 'db', member: 'n3', nic },
    ]);
    assert(
      db.address.startsWith(
        cluster()
          .lab.member(3)
          .ipAddress.replace(/^\d+\.\d+(.*)/, '240$1.'),
      ),
    );
    await untilReaches(web, `-s 1422 ${db.address}`, 60_000);
  });

  it('refuses the witness role for a member that has an instance', async () => {
    assert.match(await refusalOf('cluster role add n2 witness'), /still needed by Instance default\/web/);
  });

  it('removes everything from a new witness, which keeps its vote and stops leading', async () => {
    await muster('cluster role add n1 witness');
    await untilPartsOn(['n2', 'n3']);
    const n1 = cluster().lab.member(1);
    await eventually('an empty host', 60_000, async () => {
      assert.deepEqual(globSync('{pools,networks,images}/**/*', { cwd: n1.dataDirectory }), []);
      assert.equal((await cluster().onHost(n1, ['ip', 'link', 'show', 'type', 'bridge'])).stdout, '');
      const { leader } = (await cluster().get(clusters, 'cluster')).status ?? {};
      const { follows, roles } = (await cluster().get(members, 'n1')).status ?? {};
      assert.deepEqual([roles, follows], [['database-voter', 'witness'], leader]);
    });
    await untilReaches(web, db.address);
  });

  it('places nothing on the witness, even by name', async () => {
    for (const line of ['launch busybox third', 'move web', 'volume create fast data'])
      assert.match(await refusalOf(`${line} --target n1`), /n1 is a witness/);
    assert.match(await muster('explain loss n1'), /the witness\) fails, the quorum holds.\n.*running: 2/);
  });

  it('does not wait for the witness when lxc defines a pool member by member', async () => {
    const { directory, lab } = cluster();
    const env = { HOME: directory, LXD_DIR: `${lab.member(2).dataDirectory}/lxd` };
    const lxc = (line: string) => runCommand(`${lxdPrograms}/lxc`, line.split(' '), { env });
    for (const rest of [' size=256MiB --target n2', ' size=300MiB --target n3', ''])
      await lxc(`storage create own btrfs${rest}`);
    assert.equal(await lxc('storage get own size --target n3'), '300MiB\n');
    await assert.rejects(lxc('storage set own size=400MiB --target n1'), /n1 is a witness/);
    await lxc('storage delete own');
  });

  it("recreates a member's local resources when its witness role is removed", async () => {
    await muster('cluster role remove n1 witness');
    await untilPartsOn(['n1', 'n2', 'n3']);
  });
});
