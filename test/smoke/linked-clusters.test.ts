import assert from 'node:assert/strict';
import { clusterLinks, storageVolumes } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { useLinkedClusters } from '../support/clusters/linked-clusters.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { launchDiarist, runInside } from '../support/workloads/moves.ts';
import { assertNeverTwice, letIn, untilSnapshots, untilStates } from '../support/workloads/replication.ts';

describe('smoke: transferring an instance to a linked cluster', function () {
  this.timeout(clusterTimeoutMs);
  const open = useLinkedClusters({
    a: { name: 'xmova', members: 1, prepare: applyImage },
    b: { name: 'xmovb', members: 1 },
    hasKey: true,
  });

  it('is refused where the other cluster has given the link no role', async () => {
    const { a } = open();
    await launchDiarist(a, 'web', 'n1', 'local');
    await assert.rejects(runMuster(a, ['move', 'web', 'b:']), /in cluster b: .*"system:link:a" cannot get/);
  });

  it('moves with its volume, its snapshot and its last write', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b', 'muster:link-source'), letIn(b, 'a')]);
    await runMuster(a, ['volume', 'create', 'local', 'data']);
    await runMuster(a, ['volume', 'attach', 'local', 'data', 'web', '/srv']);
    await eventually('the mount', 60_000, () => runInside(a, 'web', 'grep -q /srv /proc/mounts'));
    await runInside(a, 'web', 'echo kept >/srv/note');
    await runMuster(a, ['snapshot', 'web', 'before']);
    await runMuster(a, ['move', 'web', 'b:']);
    assert.equal(await runInside(b, 'web', 'cat /diary /srv/note'), 'start\nstop\nstart\nkept\n');
    await Promise.all([
      untilStates(a, {}),
      untilSnapshots(a, []),
      untilSnapshots(b, [/^volume-data\.before-/, /^web\.before$/]),
    ]);
    await a.kubectl(['wait', '--for=delete', 'storagevolume/data', '--timeout=30s']);
    assert.equal((await b.list(storageVolumes)).length, 1);
    assertNeverTwice(open(), 'web');
  });

  it('is replicated to the standby cluster, and starts there only after the promotion', async () => {
    const { a, b } = open();
    await letIn(a, 'b');
    await runMuster(a, ['project', 'demote-replica', 'default', '--from', 'b']);
    await runMuster(b, ['project', 'promote-replica', 'default']);
    await runMuster(b, ['replicator', 'create', 'safe', 'cluster=a']);
    await runMuster(b, ['replicator', 'run', 'safe']);
    await untilStates(a, { web: 'Stopped' });
    await assert.rejects(runMuster(a, ['start', 'web']), /its namespace is a standby/);
    await assert.rejects(runMuster(a, ['project', 'promote-replica', 'default']), /still in leader mode/);
    await runMuster(a, ['project', 'promote-replica', 'default', '--force']);
    await untilStates(a, { web: 'Running' });
    assert.equal(await runInside(a, 'web', 'cat /srv/note'), 'kept\n');
    await assert.rejects(runMuster(b, ['replicator', 'run', 'safe']), /leader both here and in cluster a/);
  });

  it('shows the remote member as active, as unreachable while it is off, and as unauthenticated after a revocation', async () => {
    const { a, b } = open();
    const untilState = (want: string) =>
      eventually(`the state ${want}`, 60_000, async () =>
        assert.equal((await a.get(clusterLinks, 'b')).status?.members?.[0]?.state, want),
      );
    await untilState('Active');
    await b.kill(b.lab.member(1));
    await untilState('Unreachable');
    await b.lab.up(1);
    await untilState('Active');
    await runMuster(b, ['replicator', 'delete', 'safe']);
    await runMuster(b, ['cluster', 'link', 'delete', 'a']);
    await untilState('Unauthenticated');
  });
});
