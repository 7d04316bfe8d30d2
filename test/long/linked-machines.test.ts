import assert from 'node:assert/strict';
import { buildInstance } from '../support/instances.ts';
import { useLinkedClusters } from '../support/linked-clusters.ts';
import { bootMs, driveMachine, importMachineImage } from '../support/machines.ts';
import { assertNeverTwice, letIn, readReceivedBytes, untilStates } from '../support/replication.ts';
import { runMuster } from '../support/run-muster.ts';

describe('long: a virtual machine goes to a linked cluster', function () {
  this.timeout(2 * bootMs);
  const open = useLinkedClusters({
    a: { name: 'xvma', subnet: 186, members: 1, prepare: importMachineImage },
    b: { name: 'xvmb', subnet: 187, members: 1 },
  });
  const [inA, inB] = [driveMachine(() => open().a, 'vm'), driveMachine(() => open().b, 'vm')];

  it('moves by a restart, and refuses to move live', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a')]);
    await a.apply(
      buildInstance('vm', { type: 'virtual-machine', image: 'guest', resources: { memory: '256MiB' } }),
    );
    await inA.untilReady();
    await inA.sh('echo moved >/root/note');
    await assert.rejects(
      runMuster(a, ['move', 'vm', 'b:', '--live']),
      /live move to another cluster is not served/,
    );
    await runMuster(a, ['move', 'vm', 'b:']);
    await Promise.all([inB.untilReady(), untilStates(a, {})]);
    assert.match(await inB.sh('cat /root/note'), /moved/);
    assertNeverTwice(open(), 'vm');
  });

  it('is replicated while it runs, by the blocks that differ', async () => {
    const { a, b } = open();
    await runMuster(a, ['project', 'demote-replica', 'default', '--from', 'b']);
    await runMuster(b, ['project', 'promote-replica', 'default']);
    await runMuster(b, ['replicator', 'create', 'safe', 'cluster=a']);
    const before = await readReceivedBytes(a);
    await runMuster(b, ['replicator', 'run', 'safe']);
    const first = await readReceivedBytes(a);
    await inB.sh('echo replicated >/root/note; sync');
    await runMuster(b, ['replicator', 'run', 'safe']);
    const later = (await readReceivedBytes(a)) - first;
    assert(later < (first - before) / 4, `${later} bytes after ${first - before}`);
    await runMuster(a, ['project', 'promote-replica', 'default', '--force']);
    await untilStates(a, { vm: 'Running' });
    await inA.untilReady();
    assert.match(await inA.sh('cat /root/note'), /replicated/);
  });
});
