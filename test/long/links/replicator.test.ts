import assert from 'node:assert/strict';
import { stopInstances } from '../../../scripts/lab/host-leftovers.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub } from '../../../scripts/lab/spec.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances, replicators, snapshots } from '../../../src/api/generated/resources.ts';
import type { ReplicatorStatus } from '../../../src/api/generated/replicator.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, applyInstances } from '../../support/workloads/instances.ts';
import { useLinkedClusters } from '../../support/clusters/linked-clusters.ts';
import { runInside } from '../../support/workloads/moves.ts';
import { letIn, readReceivedBytes, untilStates } from '../../support/workloads/replication.ts';
import { runMuster } from '../../support/clients/run-muster.ts';

const names = ['one', 'two', 'three', 'four', 'five'];
const allIn = (state: string) => Object.fromEntries(names.map((name) => [name, state]));
// Each writes the time every second, and its shutdown.
const inittab = `-e '1i ::respawn:/bin/sh -c "while sleep 1; do date +%s >>/clock; done"' -e '1i ::shutdown:echo stop >>/diary'`;

describe('long: namespace replication, failover and failback', function () {
  this.timeout(400_000);
  const open = useLinkedClusters({
    a: { name: 'xrepa', members: 3, prepare: applyImage },
    b: { name: 'xrepb', members: 3 },
  });
  const held = { killedAt: 0 };
  const mode = (cluster: TestCluster, verb: string, ...flags: readonly string[]) =>
    runMuster(cluster, ['project', `${verb}-replica`, 'default', ...flags]);
  const until = (what: string, isSo: (status: ReplicatorStatus) => boolean) =>
    eventually(what, 200_000, async () => {
      const { status = {} } = await open().a.get(replicators, 'safe');
      assert(isSo(status), JSON.stringify(status));
      return status;
    });
  const untilCopied = (sinceMs = Date.now()) =>
    until(
      'copies',
      ({ copiedAt, lastRunStatus }) => Date.parse(copiedAt ?? '') > sinceMs && lastRunStatus === 'Completed',
    );

  it('replicates only from a leader namespace to a standby namespace', async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a'), applyInstances(a, names)]);
    for (const name of names)
      await runInside(
        a,
        name,
        `sed -i ${inittab} /etc/inittab; kill -HUP 1; head -c 4000000 /dev/urandom >/large; md5sum /large >/sum`,
      );
    await runMuster(a, ['volume', 'create', 'local', 'data']);
    await runMuster(a, ['volume', 'attach', 'local', 'data', 'one', '/srv']);
    await runMuster(a, ['volume', 'create', 'local', 'spare', '--target', 'n2']);
    await runMuster(a, ['snapshot', 'one', 'before']);
    await runInside(a, 'one', 'echo first >/srv/note');
    await assert.rejects(runMuster(a, ['replicator', 'create', 'safe', 'cluster=c']), /"c" does not exist/);
    await runMuster(a, ['replicator', 'create', 'safe', 'cluster=b']);
    await assert.rejects(runMuster(a, ['replicator', 'run', 'safe']), /leader mode here/);
    await assert.rejects(mode(a, 'promote'), /not in standby mode/);
    await assert.rejects(mode(b, 'demote'), /has no source cluster/);
    await assert.rejects(mode(b, 'clear'), /not in a replica mode/);
    await mode(b, 'demote', '--from', 'a');
    await mode(a, 'promote');
    await assert.rejects(mode(a, 'promote'), /leader mode/);
  });

  it('copies five instances every minute, and after the first time only what has changed', async () => {
    const { a, b } = open();
    await b.kubectl(['patch', 'member', 'n3', '--type=merge', '-p', '{"spec":{"evacuated":true}}']);
    await runMuster(a, ['replicator', 'run', 'safe']);
    await untilStates(b, allIn('Stopped'));
    assert.deepEqual(
      new Set((await b.list(instances)).map(({ status }) => status?.member)),
      new Set(['n1', 'n2']),
    );
    await b.get(snapshots, 'one.before');
    const bytes = await readReceivedBytes(b);
    await runMuster(a, ['replicator', 'set', 'safe', 'schedule=* * * * *']);
    const { lastRunAt = '' } = await untilCopied();
    const laterBytes = (await readReceivedBytes(b)) - bytes;
    console.log(
      `      a run took ${Date.now() - Date.parse(lastRunAt)} ms; n1 received ${bytes} bytes, then ${laterBytes}`,
    );
    assert(bytes > 8e6 && laterBytes < 4e6);
    assert.match(
      await a.kubectl(['get', '--raw', '/metrics']),
      /^muster_replicator_lag_seconds\{.*name="safe".*\} \d+$/m,
    );
    assert.match(
      await runMuster(a, ['replicator', 'info', 'safe']),
      /^Lag: \d+s$[^]*^spare +StorageVolume +Completed/m,
    );
    assert.deepEqual(b.runs.list(), []);
  });

  it('fails over when its whole cluster is killed, and loses at most a minute', async () => {
    const { a, b } = open();
    // Near the worst moment before a run. One that is cut off adds the time that it has taken so far.
    await until(
      'the end of a minute',
      ({ nextRunAt, lastRunStatus }) =>
        lastRunStatus === 'Completed' && Date.parse(nextRunAt ?? '') - Date.now() < 6_000,
    );
    await runInside(a, 'one', 'echo unreplicated >/srv/note');
    const members = await a.lab.listMembers();
    await Promise.all(members.map((member) => a.kill(member)));
    held.killedAt = Date.now() / 1_000;
    await Promise.all(members.map(stopInstances));
    await mode(b, 'promote');
    await untilStates(b, allIn('Running'));
    const takeoverSeconds = Date.now() / 1_000 - held.killedAt;
    const lost = [];
    for (const name of names) {
      const times = (await runInside(b, name, 'md5sum -cs /sum; cat /clock')).trim().split('\n').map(Number);
      lost.push(Math.round(held.killedAt - Math.max(...times.filter((time) => time <= held.killedAt))));
    }
    console.log(
      `      running again after ${Math.round(takeoverSeconds)} s; seconds lost: ${lost.join(', ')}`,
    );
    assert(Math.max(...lost) <= 60);
    assert.equal(await runInside(b, 'one', 'cat /srv/note; echo interim >/srv/note'), 'first\n');
  });

  it('overwrites nothing when the former leader returns, and warns of the lag', async () => {
    const { a, b } = open();
    await Promise.all((await a.lab.listMembers()).map((member) => a.lab.start(member)));
    await until('a refusal', ({ run }) => /leader both here and in cluster b/.test(run?.refusal ?? ''));
    await runMuster(a, ['replicator', 'set', 'safe', 'maxLagSeconds=60']);
    await until('a warning', (status) => findCondition(status, 'Fresh')?.reason === 'Lagging');
    assert.equal(await runInside(b, 'one', 'cat /srv/note'), 'interim\n');
  });

  it('fails back with the last write, and keeps what only the former leader had', async () => {
    const { a, b } = open();
    await mode(a, 'demote', '--force');
    await runMuster(a, ['replicator', 'run', 'safe', '--restore']);
    for (const name of names) await runInside(b, name, 'echo last >/diary');
    await mode(b, 'demote');
    await assert.rejects(mode(a, 'promote'), /may have data that the local copy lacks/);
    await runMuster(a, ['replicator', 'run', 'safe', '--restore']);
    await mode(a, 'promote');
    await Promise.all([untilStates(a, allIn('Running')), untilStates(b, allIn('Stopped'))]);
    for (const name of names)
      assert.equal(await runInside(a, name, 'md5sum -cs /sum; cat /diary'), 'last\nstop\n');
    assert.equal(await runInside(a, 'one', 'cat /srv/note'), 'interim\n');
    const kept = (await a.list(snapshots)).filter(({ metadata }) =>
      metadata.name.startsWith('volume-data.overwritten-'),
    );
    assert.equal(kept.length, 1);
    await runMuster(a, [
      'volume',
      'copy',
      `local/data/${kept[0]?.metadata.name.split('.')[1] ?? ''}`,
      'local/rescued',
    ]);
    await runMuster(a, ['volume', 'attach', 'local', 'rescued', 'one', '/mnt']);
    assert.equal(await runInside(a, 'one', 'cat /mnt/note'), 'unreplicated\n');
  });

  it('catches up on a replication run that was missed while the link was down', async () => {
    const { a } = open();
    const wire = (state: string) =>
      runCommand('ip', ['-n', describeHub(a.lab.spec).namespace, 'link', 'set', 'other', state]);
    await runMuster(a, ['replicator', 'unset', 'safe', 'schedule']);
    await wire('down');
    const cutMs = Date.now();
    await assert.rejects(runMuster(a, ['replicator', 'run', 'safe']), /cannot reach the cluster of link/);
    await wire('up');
    await untilCopied(cutMs);
  });

  it('continues replicating, and deletes nothing on the standby', async () => {
    const { a, b } = open();
    await runMuster(a, ['delete', 'five', '--force']);
    await runMuster(a, ['replicator', 'run', 'safe']);
    assert.equal((await b.get(instances, 'five')).spec.running, false);
    await runMuster(a, ['replicator', 'delete', 'safe']);
    await mode(b, 'clear', '--force');
    await untilStates(b, { ...allIn('Running'), five: 'Stopped' });
    assert.equal(await runInside(b, 'one', 'cat /mnt/note'), 'unreplicated\n');
  });
});
