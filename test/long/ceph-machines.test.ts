import assert from 'node:assert/strict';
import { useCephCluster } from '../support/ceph-cluster.ts';
import { bootMs, driveMachine, importMachineImage } from '../support/machines.ts';
import { runMuster } from '../support/run-muster.ts';

describe('long: a virtual machine on Ceph', function () {
  this.timeout(2 * bootMs);
  const cluster = useCephCluster('ceph', {
    name: 'cephvm',
    subnet: 206,
    members: 2,
    prepare: importMachineImage,
  });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const vm = driveMachine(cluster, 'vm');

  it('boots from its pool, and gets a disk from there', async () => {
    await muster('launch guest vm --vm --storage shared --target n1 -c limits.memory=256MiB');
    await vm.untilReady();
    await muster('volume create shared disk size=8MiB --type block');
    await muster('volume attach shared disk vm');
    await vm.untilTrue('[ -b /dev/sda ]');
    await vm.sh('echo before >/root/letter; echo on disk >/dev/sda; sync');
  });

  it('goes to another member with that disk, and there back to a snapshot that was taken while it ran', async () => {
    await muster('snapshot vm first');
    await vm.sh('echo after >/root/letter; sync');
    for (const line of ['stop --force vm', 'move vm --target n2', 'restore vm first', 'start vm'])
      await muster(line);
    assert.equal((await vm.untilReady()).status?.member, 'n2');
    assert.equal(await vm.sh('cat /root/letter; head -n 1 /dev/sda'), 'before\non disk');
  });

  it('takes its memory along through the pool when its stop is stateful', async () => {
    await muster('volume detach shared disk vm');
    await vm.patch({ statefulStop: true });
    await vm.untilReady();
    const readBoot = () => vm.sh('cat /proc/sys/kernel/random/boot_id');
    const boot = await readBoot();
    await muster('move vm --target n1');
    assert.deepEqual([(await vm.untilReady()).status?.member, await readBoot()], ['n1', boot]);
  });

  it('goes, and so does its pool', async () => {
    for (const line of ['delete --force vm', 'volume delete shared disk', 'storage delete shared'])
      await muster(line);
  });
});
