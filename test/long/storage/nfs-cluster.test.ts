import assert from 'node:assert/strict';
import { readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { identifyProcess, sendSignal } from '../../../scripts/lab/processes.ts';
import { instances, members, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { itUsesTheTrash } from '../../support/contracts/trash-on-pool.ts';
import { eventually } from '../../support/eventually.ts';
import { useNfsCluster } from '../../support/nfs/nfs-cluster.ts';
import { healingWaitMs, turnHealingOn, untilHealing, untilHeld } from '../../support/workloads/healing.ts';
import { buildInstance } from '../../support/workloads/instances.ts';

// The test cluster itself fails if an instance ever ran on two members at once.
describe('long: three members on an NFS server', function () {
  this.timeout(3 * healingWaitMs);
  this.bail(true);
  const cluster = useNfsCluster([], { name: 'nfscl', members: 3, prepare: turnHealingOn });
  const { muster, inside, refused } = usePrompt(cluster);

  const placeOn = (member: string | null) => {
    const change = JSON.stringify({ spec: { placement: member === null ? null : { member } } });
    return cluster().kubectl(['patch', 'instance', 'web', '--type=merge', '-p', change]);
  };
  const write = (word: string) =>
    inside('web', `for f in /note /srv/note; do echo ${word} | dd of=$f conv=fsync; done`);
  const assertHolds = async (word: string) =>
    assert.equal(await inside('web', 'cat /note /srv/note'), `${word}\n${word}`);
  /** A copy would have another inode. */
  async function listDisks(): Promise<readonly string[]> {
    const { exported } = cluster.server();
    const files = (await readdir(exported, { recursive: true })).filter((path) => path.endsWith('/disk'));
    return Promise.all(
      files.toSorted().map(async (path) => `${path} ${(await stat(join(exported, path))).ino}`),
    );
  }
  const untilStates = (state: string) =>
    eventually(`the pool is ${state}`, healingWaitMs, async () => {
      const { status } = await cluster().get(storagePools, 'nas');
      assert.deepEqual(
        status?.members?.map((part) => part.state),
        [state, state, state],
      );
    });

  it('creates a pool, and explains an export that does not exist', async () => {
    const { address, port } = cluster.server();
    const options = `nfs.mount_options=port=${port} volume.size=64MiB`;
    await refused(
      `storage create nas nfs source=${address}:/export nfs.mount_options=soft`,
      /allowed options/,
    );
    await refused(
      `storage create nas nfs source=${address}:/typo ${options}`,
      /check that the server exports it/,
    );
    await muster('storage delete nas');
    await muster(`storage create nas nfs source=${address}:/export ${options}`);
    await untilStates('Created');
  });

  itUsesTheTrash(cluster, { root: 'nas', volume: 'nas' });

  it('moves a container with its snapshot and its volume, without copying', async () => {
    await muster('volume create nas data --target n2');
    const devices = {
      root: { type: 'disk', disk: { path: '/', pool: 'nas' } },
      data: { type: 'disk', disk: { path: '/srv', volume: 'data' } },
    } as const;
    await cluster().apply(buildInstance('web', { devices, placement: { member: 'n2' } }));
    await untilHeld(cluster(), 'web', (on) => on === 'n2');
    await write('early');
    await muster('snapshot web early');
    await inside('web', 'echo unsynced | tee /srv/note >/note');
    const before = await listDisks();
    await placeOn('n3');
    await untilHeld(cluster(), 'web', (on) => on === 'n3');
    await assertHolds('unsynced');
    assert.deepEqual([before.length, await listDisks()], [3, before]);
    await placeOn(null);
  });

  it('fails a container over with its last synced write when its member loses power', async () => {
    await cluster().kubectl(['cordon', 'n1']);
    await write('last');
    const init = await identifyProcess((await cluster().get(instances, 'web')).status?.pid ?? 0);
    await cluster.cutPower(cluster().lab.member(3));
    await sendSignal(init ?? assert.fail(), 'SIGKILL');
    await untilHeld(cluster(), 'web', (on) => on === 'n2');
    await assertHolds('last');
  });

  it('readmits the failed member, which deletes nothing', async () => {
    const before = await listDisks();
    await cluster().lab.start(cluster().lab.member(3));
    await untilHealing(cluster(), 'n3', /^Watched/);
    await untilStates('Created');
    await write('back');
    assert.deepEqual(await listDisks(), before);
  });

  it('fences a member whose musterd hangs while it still reaches the NFS server', async () => {
    await eventually('three voters', healingWaitMs, async () => {
      const all = await cluster().list(members);
      assert(all.every(({ status }) => status?.databaseRole === 'voter' && status.state === 'Online'));
    });
    const volume = (await cluster().get(storageVolumes, 'data')).status?.path ?? assert.fail();
    const musterd = await cluster().pidOf(cluster().lab.member(2));
    await sendSignal(musterd, 'SIGSTOP');
    try {
      await untilHeld(cluster(), 'web', (on) => on === 'n3');
      await assertHolds('back');
      await write('healed');
      const stale = writeFile(`/proc/${musterd.pid}/root${volume}/note`, 'stale', { flush: true });
      await assert.rejects(stale, /EIO|EROFS/);
    } finally {
      await sendSignal(musterd, 'SIGCONT');
    }
    await untilHealing(cluster(), 'n2', /^Watched/);
    await assertHolds('healed');
  });

  it("restores a container's snapshot on the member that it failed over to", async () => {
    await muster('restore web early');
    assert.equal(await inside('web', 'cat /note'), 'early');
  });

  it('deletes the pool when it is empty, and leaves nothing on the server', async () => {
    await muster('delete web --force');
    await cluster().kubectl(['delete', 'storagevolume', 'data']);
    await cluster().kubectl(['delete', 'storagepool', 'nas']);
    assert.deepEqual(await readdir(cluster.server().exported), []);
  });
});
