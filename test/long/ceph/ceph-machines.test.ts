import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import { endClients, useCephCluster } from '../../support/ceph/ceph-cluster.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('long: a virtual machine on Ceph', function () {
  this.timeout(2 * bootMs);
  const cluster = useCephCluster(
    { shared: 'ceph', files: 'cephfs' },
    {
      name: 'cephvm',
      members: 2,
      prepare: importMachineImage,
    },
  );
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const vm = driveMachine(cluster, 'vm');
  const box = driveMachine(cluster, 'box');
  const device = (volume: string, more = {}) =>
    ({ type: 'disk', disk: { path: `/${volume}`, volume, ...more } }) as const;

  async function untilRestartedBy(clients: RegExp, users: readonly string[]): Promise<void> {
    const pidOf = async (name: string) => (await cluster().get(instances, name)).status?.pid;
    const before = [undefined, ...(await Promise.all(users.map(pidOf)))];
    await endClients(cluster().lab.member(1).dataDirectory, clients);
    for (const one of users)
      await eventually('restart', bootMs, async () => assert(!before.includes(await pidOf(one))));
  }

  it('boots from its pool, and gets a disk from there', async () => {
    await muster('launch guest vm --vm --storage shared --target n1 -c limits.memory=256MiB --no-wait');
    await vm.untilReady();
    await muster('volume create shared disk size=8MiB --type block');
    await muster('volume attach shared disk vm');
    await vm.untilTrue('[ -b /dev/sdb ]');
    await vm.sh('echo before >/root/letter; echo on disk >/dev/sdb; sync');
  });

  it('shares a volume on CephFS with a container, with the same owners and size', async () => {
    await applyImage(cluster());
    await muster('volume create files data size=16MiB');
    await muster('volume create shared own size=16MiB --target n1');
    await cluster().apply(
      buildInstance('box', {
        placement: { member: 'n1' },
        devices: { data: device('data'), own: device('own') },
      }),
    );
    await box.untilReady();
    await box.sh('echo to vm >/data/letter; chown 33:44 /data/letter');
    await vm.patch({
      devices: { data: device('data'), seen: device('data', { path: '/seen', readOnly: true }) },
    });
    await vm.untilTrue('[ -e /data/letter -a -e /seen/letter ]');
    assert.equal(await vm.sh('stat -c %u:%g /data/letter; cat /seen/letter'), '33:44\nto vm');
    assert.match(await vm.sh('df -m /data'), / 16 /);
    await assert.rejects(vm.sh('mount -o remount,rw /seen; touch /seen/new'), /Read-only/);
    await vm.sh('echo to box >/data/answer; chown 55:66 /data/answer');
    assert.equal(await box.sh('stat -c %u:%g /data/answer; cat /data/answer'), '55:66\nto box');
  });

  it('keeps running when a CephFS volume is detached', async () => {
    const before = await vm.untilReady();
    await vm.patch({ devices: { seen: null } });
    await vm.untilTrue('[ $(ls /sys/bus/virtio/drivers/virtiofs | grep -c virtio) = 1 ]');
    await vm.sh('sleep 2');
    assert.equal((await vm.untilReady()).status?.pid, before.status?.pid);
  });

  it('starts again when its client of CephFS is killed', async () => {
    await untilRestartedBy(/^ceph-fuse.*default_vm\//, ['vm']);
  });

  it('starts again with its synced writes when the clients of RBD are killed, and so does the container', async () => {
    await box.sh('echo synced | dd of=/own/letter conv=fsync');
    await untilRestartedBy(/^qemu-storage-daemon/, ['vm', 'box']);
    await vm.untilReady();
    await vm.untilTrue('grep -q box /data/answer');
    assert.equal(await vm.sh('cat /root/letter; head -n 1 /dev/sdb'), 'before\non disk');
    await eventually('a disk that works', bootMs, () => box.sh('dd if=/own/letter of=/own/copy conv=fsync'));
    assert.equal(await box.sh('cat /own/copy'), 'synced');
    assert.match(await cluster().kubectl(['get', 'events']), /DiskSevered/);
  });

  it('moves to another member with its disk, and restores a snapshot there that was taken while it ran', async () => {
    await muster('snapshot vm first');
    await vm.sh('echo after >/root/letter; sync');
    for (const line of ['stop --force vm', 'move vm --target n2', 'restore vm first', 'start vm --no-wait'])
      await muster(line);
    assert.equal((await vm.untilReady()).status?.member, 'n2');
    assert.equal(await vm.sh('cat /root/letter; head -n 1 /dev/sdb'), 'before\non disk');
  });

  it('transfers its saved memory through the Ceph pool after a stateful stop', async () => {
    await muster('volume detach shared disk vm');
    await vm.patch({ statefulStop: true, devices: { data: null } });
    await vm.untilTrue('! ls /sys/bus/virtio/drivers/virtiofs | grep -q virtio');
    await vm.untilReady();
    const readBoot = () => vm.sh('cat /proc/sys/kernel/random/boot_id');
    const boot = await readBoot();
    await muster('move vm --target n1');
    assert.deepEqual([(await vm.untilReady()).status?.member, await readBoot()], ['n1', boot]);
  });

  it('is deleted, and so is its pool', async () => {
    await muster('delete --force vm box');
    await cluster().kubectl(['delete', 'storagevolumes', '--all'], { timeoutMs: 150_000 });
    await cluster().kubectl(['delete', 'pool', 'shared', 'files'], { timeoutMs: 150_000 });
  });
});
