import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub } from '../../../scripts/lab/spec.ts';
import { instances, networks, snapshots } from '../../../src/api/generated/resources.ts';
import { linkProxyPath } from '../../../src/api/link/link.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { useLinkedClusters } from '../../support/clusters/linked-clusters.ts';
import { eventually } from '../../support/eventually.ts';
import { launchBusyMachine } from '../../support/workloads/busy-machine.ts';
import { buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import {
  assertNeverTwice,
  letIn,
  readReceivedBytes,
  untilStates,
} from '../../support/workloads/replication.ts';

describe('long: transferring a VM to a linked cluster', function () {
  this.timeout(2 * bootMs);
  const open = useLinkedClusters({
    a: { name: 'xvma', members: 1, prepare: importMachineImage },
    b: { name: 'xvmb', members: 1 },
  });
  const inA = driveMachine(() => open().a, 'vm');
  const inB = driveMachine(() => open().b, 'vm');

  it('moves by a restart', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a')]);
    await a.apply(
      buildInstance('vm', { type: 'virtual-machine', image: 'guest', resources: { memory: '256MiB' } }),
    );
    await inA.untilReady();
    await inA.sh('echo moved >/root/note');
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

describe('long: a virtual machine moves live to a linked cluster', function () {
  this.timeout(2 * bootMs);
  const open = useLinkedClusters({
    a: { name: 'xlva', members: 1, prepare: importMachineImage },
    b: { name: 'xlvb', members: 1 },
  });
  const held: { cluster?: TestCluster; assertWhole?: () => Promise<void> } = {};
  const here = (): TestCluster => held.cluster ?? open().a;
  const vm = driveMachine(here, 'vm');
  const allow = (cluster: TestCluster, link: string, liveMoves = true) =>
    cluster.kubectl([
      'patch',
      'clusterlink',
      link,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { liveMoves } }),
    ]);
  const move = (...words: readonly string[]) => runMuster(open().a, ['move', ...words, '--live']);
  const wire = (state: string) =>
    runCommand('ip', ['-n', describeHub(open().a.lab.spec).namespace, 'link', 'set', 'other', state]);

  const untilReceiving = () =>
    eventually('the first bytes', 120_000, async () =>
      assert.match((await open().b.get(instances, 'vm')).status?.live?.message ?? '', /left/),
    );

  async function assertRunsIn(cluster: TestCluster): Promise<void> {
    const { a, b } = open();
    held.cluster = cluster;
    await Promise.all([vm.untilReady(), untilStates(cluster === a ? b : a, {})]);
    await held.assertWhole?.();
  }

  function reportPause(): void {
    const runs = [open().a, open().b]
      .flatMap((one) => one.runs.list())
      .toSorted((x, y) => x.fromMs - y.fromMs);
    const [before, after] = runs.slice(-2);
    console.log(
      `      it stood still for ${Math.round((after?.fromMs ?? NaN) - (before?.untilMs ?? NaN))} ms`,
    );
  }

  it('is refused until both clusters allow live moves, and keeps running', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a')]);
    held.assertWhole = await launchBusyMachine(here, { member: 'n1', pool: 'local', restSeconds: 1 });
    await assert.rejects(move('vm', 'b:'), /here.*requires spec.liveMoves in the ClusterLink b/);
    await assertRunsIn(a);
    await allow(a, 'b');
    await assert.rejects(move('vm', 'b:'), /in cluster b.*requires spec.liveMoves in the ClusterLink a/);
    await assertRunsIn(a);
    await allow(b, 'a');
  });

  it('is not sent to a link to which it was not offered', async () => {
    const { a, b } = open();
    const { uid = '' } = (await a.get(instances, 'vm')).metadata;
    const path = `/apis/${instances.apiVersion}/namespaces/default/instances/vm/transfer?machine=true&uid=${uid}`;
    const { stderr } = await b.tryKubectl(['replace', '--raw', linkProxyPath('a') + path, '-f', '-'], {
      input: '',
    });
    assert.match(stderr, /is not moving live to system:link:b/);
  });

  it('keeps running at the source if the move is cancelled while the link is down', async () => {
    const { a } = open();
    await vm.patch({ migration: { bandwidth: '10Mbit' } });
    await move('vm', 'b:', '--no-wait');
    await untilReceiving();
    await wire('down');
    await a.kubectl(['delete', 'transfers', '--all', '--wait=false']);
    await eventually('the end of the hold', 180_000, async () =>
      assert.equal((await a.get(instances, 'vm')).spec.hold, undefined),
    );
    await held.assertWhole?.();
    await wire('up');
    await assertRunsIn(a);
  });

  it('keeps running at the source if its musterd is killed during the move', async () => {
    const { a } = open();
    await move('vm', 'b:', '--no-wait');
    await untilReceiving();
    await a.kill(a.lab.member(1));
    await a.lab.start(a.lab.member(1));
    await assertRunsIn(a);
  });

  it('keeps running at the source if it was sent but not released, and never runs at the target', async () => {
    const { a, b } = open();
    await vm.patch({ migration: { bandwidth: '100Mbit' } });
    const refused = assert.rejects(move('vm', 'b:'), /here.*requires spec.liveMoves/);
    await untilReceiving();
    await allow(a, 'b', false);
    await refused;
    await assertRunsIn(a);
    assert.deepEqual(b.runs.list(), []);
    await allow(a, 'b');
  });

  it('keeps running at the source if the pause exceeds its limit', async () => {
    const { a, b } = open();
    await vm.patch({ migration: { bandwidth: null, maxPauseMilliseconds: 200 } });
    await assert.rejects(move('vm', 'b:'), /migration.maxPauseMilliseconds/);
    await assertRunsIn(a);
    assert.deepEqual(b.runs.list(), []);
    await vm.patch({ migration: { maxPauseMilliseconds: 30_000 } });
  });

  it('arrives with its memory, its disk and its snapshots, and gets an address there', async () => {
    const { a, b } = open();
    await runMuster(a, ['snapshot', 'vm', 'before']);
    await move('vm', 'b:');
    await assertRunsIn(b);
    reportPause();
    await b.get(snapshots, 'vm.before');
    const subnet = (await b.get(networks, 'musterbr0')).status?.ipv4Address?.replace(/\d+\/\d+$/, '');
    // That of busybox does not notice a pulled cable.
    await vm.untilTrue('udhcpc -nq -i eth0 -s /usr/share/udhcpc/default.script');
    await vm.untilTrue(`ping -c 1 -W 1 ${subnet}1`);
    assertNeverTwice(open(), 'vm');
  });

  it('is fetched back by the cluster that it has left', async () => {
    await move('b:vm', 'vm', '--instance-only');
    await assertRunsIn(open().a);
    reportPause();
    assertNeverTwice(open(), 'vm');
  });
});
