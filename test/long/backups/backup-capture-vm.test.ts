import assert from 'node:assert/strict';

import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { assertTaken, captureInstance } from '../../support/workloads/capture.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('long: a backup captures a VM', function () {
  this.timeout(3 * bootMs);
  const cluster = useTestCluster({ name: 'capvm', members: 1, prepare: importMachineImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const vm = driveMachine(cluster, 'vm');
  const copy = driveMachine(cluster, 'copy');

  it("includes writes that were only in the guest's cache, and thaws the guest's file systems", async () => {
    await muster('launch guest vm --vm -c limits.memory=256MiB');
    await vm.sh('echo 0 >/proc/sys/vm/dirty_writeback_centisecs');
    const before = ['sh', '-c', 'echo cached >/root/word'];
    await vm.patch({ backup: { before, after: ['sh', '-c', 'echo thawed >/root/word'] } });
    await vm.untilReady();
    const { metadata } = assertTaken((await captureInstance(cluster(), 'vm'))['vm']);
    assert.equal(await vm.sh('cat /root/word'), 'thawed');
    await muster(`copy ${metadata.name.replace('.', '/')} copy`);
    await muster('delete vm --force');
    await muster('start copy');
    assert.equal(await copy.sh('cat /root/word'), 'cached');
    await muster('delete copy --force');
  });
});
