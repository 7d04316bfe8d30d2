import assert from 'node:assert/strict';
import path from 'node:path';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { applyImage } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('long: mistakes with a virtual machine at the command line', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vmwrong', members: 1, prepare: importMachineImage });
  const { sh, until, untilTold } = driveMachine(cluster, 'vm');
  const muster = (line: string) => runMuster(cluster(), line.split(' '));

  before(() => applyImage(cluster()));

  it('refuses a disk as the image of a container, and keeps nothing', async () => {
    const disk = path.join(cluster().directory, 'guest.qcow2');
    await assert.rejects(muster(`image import ${disk} --alias wrong`), /import it with --vm/);
    const listed = await muster('image list');
    assert.doesNotMatch(listed, /wrong/);
    assert.match(listed, /^guest .* virtual-machine /m);
  });

  it('makes no VM of the image of a container', async () => {
    await assert.rejects(muster('launch busybox vm --vm'), /is for containers; omit --vm/);
    assert.equal(await muster('list -f csv'), '');
  });

  it('does not wait for a VM whose root disk is smaller than its image', async () => {
    await assert.rejects(
      muster('launch guest small --vm -c limits.memory=256MiB -d root,size=1MiB'),
      /set at least that size; it continues once that is fixed/,
    );
    await muster('delete small --force');
  });

  it('refuses a stateful stop of a container', async () => {
    await muster('launch busybox web');
    await assert.rejects(muster('snapshot web --stateful'), /web is a container/);
    const spec = { of: { kind: 'Instance', name: 'web' }, stateful: true };
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Snapshot',
      metadata: { name: 'kept' },
      spec,
    });
    await cluster().kubectl(['wait', '--for=condition=Stalled', 'snapshot/kept']);
    assert.match(await muster('info web'), /^kept +not yet: .*only a snapshot of a virtual machine/m);
  });

  it('takes the type from the image where --vm is forgotten', async () => {
    await muster('launch guest vm -c limits.memory=256MiB');
    assert.equal(await sh('ls /dev/sda'), '/dev/sda');
  });

  it('shows which snapshot is stateful, and refuses one of a stopped VM', async () => {
    await muster('snapshot vm awake --stateful');
    await muster('stop vm --stateful');
    await assert.rejects(muster('snapshot vm asleep --stateful'), /vm is not running/);
    assert.match(
      await muster('info vm'),
      /EXPIRES AT +CONSISTENCY\nawake +\S+ with memory +never +one instant\n$/,
    );
  });

  it('can still be started when the saved memory no longer fits', async () => {
    await muster('config set vm limits.memory=384MiB');
    await muster('start vm --no-wait');
    await untilTold(/muster start --force/);
    await muster('start vm --force --no-wait');
    await until('runs', ({ state }) => state === 'Running');
  });
});
