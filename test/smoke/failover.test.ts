import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { describeHub } from '../../scripts/lab/spec.ts';
import { namespaces } from '../../src/api/builtin.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { clusterLinks, fenceDevices, instances } from '../../src/api/generated/resources.ts';
import { failoverCondition } from '../../src/api/link/failover.ts';
import { readReplicaState } from '../../src/api/link/replica.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import type { TestCluster } from '../support/cluster.ts';
import { useLinkedClusters } from '../support/clusters/linked-clusters.ts';
import { eventually } from '../support/eventually.ts';
import { cutPowerWhenFenced, holdPlugOn } from '../support/workloads/fence-plug.ts';
import { applyImage, applyInstances } from '../support/workloads/instances.ts';
import { runInside } from '../support/workloads/moves.ts';
import { assertNeverTwice, letIn, untilStates } from '../support/workloads/replication.ts';

describe('smoke: automatic failover to a standby cluster after it fences the leader cluster', function () {
  this.timeout(400_000);
  const open = useLinkedClusters({
    a: { name: 'xfoa', members: 1, prepare: applyImage },
    b: { name: 'xfob', members: 1 },
  });
  // Debian's fence_dummy keeps the state of its plug in a file, and the test does to the host what that says.
  const plug = () => path.join(open().b.directory, 'plug');
  const secret = (...words: readonly string[]) => open().b.kubectl(['-n', 'muster-system', ...words]);
  const giveSecret = () =>
    secret('create', 'secret', 'generic', 'pdu', `--from-literal=status_file=${plug()}`);
  const wire = (state: string) =>
    runCommand('ip', ['-n', describeHub(open().a.lab.spec).namespace, 'link', 'set', 'other', state]);
  const mode = (cluster: TestCluster, verb: string, ...flags: readonly string[]) =>
    runMuster(cluster, ['project', `${verb}-replica`, 'default', ...flags]);
  const untilSaid = (want: RegExp) =>
    eventually(String(want), 150_000, async () => {
      const said = findCondition((await open().b.get(clusterLinks, 'a')).status, failoverCondition);
      assert.match(`${said?.reason}: ${said?.message}`, want);
    });
  const untilKeptStopped = (want: RegExp) =>
    eventually(String(want), 90_000, async () => {
      const { status } = await open().a.get(instances, 'web');
      assert.match(findCondition(status, 'Prepared')?.message ?? '', want);
    });

  async function assertNothingPromoted(): Promise<void> {
    const { a, b } = open();
    assert.equal(readReplicaState(await b.get(namespaces, 'default')).mode, 'standby');
    assert.deepEqual([b.runs.list().length, await runInside(a, 'web', 'cat /note')], [0, 'first\n']);
  }

  it('is armed when both sides have agreed, each member has a fence device, and there is a replica', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a'), applyInstances(a, ['web'])]);
    await runInside(a, 'web', 'echo first >/note');
    await a.kubectl(['label', 'instance', 'web', 'app=web']);
    await runMuster(a, ['network', 'acl', 'create', 'guard', '--selector', 'app=web']);
    await mode(b, 'demote', '--from', 'a');
    await mode(a, 'promote');
    await b.kubectl([
      'patch',
      'clusterlink',
      'a',
      '--type=merge',
      '-p',
      '{"spec":{"failover":{"afterSeconds":30}}}',
    ]);
    await untilSaid(/^NothingToTakeOver/);
    await mode(a, 'promote', '--heir', 'b');
    await untilSaid(/^NoFenceDevice.* member n1/);
    await writeFile(plug(), 'on');
    await giveSecret();
    const { apiVersion, kind } = fenceDevices;
    const options = { power_wait: '10', power_timeout: '2' };
    const spec = { remote: { cluster: 'a', member: 'n1' }, agent: 'fence_dummy', secretName: 'pdu', options };
    await b.apply({ apiVersion, kind, metadata: { name: 'pdu' }, spec });
    await untilSaid(/^ReplicasTooOld/);
    await runMuster(a, ['replicator', 'create', 'safe', 'cluster=b']);
    await runMuster(a, ['replicator', 'run', 'safe']);
    await untilSaid(/^Armed/);
    await runMuster(a, ['restart', 'web']);
  });

  it('does not promote the standby while the link is down and the fence device does not respond', async () => {
    await wire('down');
    await untilSaid(/^Waiting/);
    await secret('delete', 'secret', 'pdu');
    await untilSaid(/^FenceFailed.*secret "pdu" does not exist/);
    await assertNothingPromoted();
  });

  it('promotes nothing while the host stays on, and returns to standby when the link is back', async () => {
    {
      await using _held = holdPlugOn(plug());
      await giveSecret();
      await untilSaid(/^Fencing: cannot verify that member n1 is off/);
      await assertNothingPromoted();
      await wire('up');
      await untilSaid(/^Armed/);
    }
    await assertNothingPromoted();
  });

  it('takes over once the host is off', async () => {
    const { a, b } = open();
    const cutMs = Date.now();
    await wire('down');
    const fencedAtMs = await cutPowerWhenFenced(a, plug());
    assert(fencedAtMs - cutMs > 30_000);
    await untilStates(b, { web: 'Running' });
    console.log(`      running again ${Math.round((Date.now() - cutMs) / 1_000)} s after the cut`);
    assert.equal(await runInside(b, 'web', 'cat /note; echo second >/note'), 'first\n');
    assert.deepEqual((await b.get(instances, 'web')).status?.acls, ['default/guard']);
    assertNeverTwice(open(), 'web');
  });

  it('starts no instance on a fenced host that is powered on again, whether the link is up or down', async () => {
    const { a } = open();
    await writeFile(plug(), 'on');
    await a.lab.start(a.lab.member(1));
    await untilKeptStopped(/is unreachable and may have taken over/);
    await wire('up');
    await untilKeptStopped(/is not a standby/);
    assertNeverTwice(open(), 'web');
  });

  it('fails back, and is armed again', async () => {
    const { a, b } = open();
    await mode(a, 'demote', '--from', 'b');
    await mode(b, 'demote');
    await runMuster(a, ['replicator', 'run', 'safe', '--restore']);
    await mode(a, 'promote', '--heir', 'b');
    await untilStates(a, { web: 'Running' });
    assert.equal(await runInside(a, 'web', 'cat /note'), 'second\n');
    await runMuster(a, ['replicator', 'run', 'safe']);
    await untilSaid(/^Armed/);
    assertNeverTwice(open(), 'web');
  });

  it('is no longer armed when a clean shutdown has ended', async () => {
    await runMuster(open().a, ['cluster', 'shutdown', '--yes']);
    await wire('down');
    await untilSaid(/^NothingToTakeOver/);
  });
});
