import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';

import { findCondition } from '../../src/api/conditions.ts';
import { instances, members, trashItems } from '../../src/api/generated/resources.ts';
import { block } from '../proof/cluster/firewall.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { readUptimeMs } from '../support/runs/watch-runs.ts';
import {
  healingWaitMs,
  launchHealable,
  runningOn,
  runsOf,
  turnHealingOn,
  untilHealing,
  untilHeld,
} from '../support/workloads/healing.ts';
import { buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('cluster: healing the instances of a partitioned member', function () {
  this.timeout(clusterTimeoutMs);
  const open = useTestCluster({
    name: 'heal',
    members: 3,
    async prepare(cluster) {
      await turnHealingOn(cluster);
      await cluster.apply(buildInstance('data', { placement: { member: 'n3' } }));
      const staying = { healing: 'recreate', evacuation: 'stop' } as const;
      await cluster.apply(buildInstance('stays', { ...staying, placement: { member: 'n3' } }));
      await launchHealable(cluster, 'web', 'n3');
      await waitUntilReady(cluster, ['data', 'stays']);
      await cluster.apply(buildInstance('stays', staying));
    },
  });
  let reconnect: () => Promise<void>;

  it('heals an instance of a partitioned member within the reported bound, after it has stopped there', async () => {
    const { lab } = open();
    const [, bound] = /boundSeconds: (\d+)/.exec(await runMuster(open(), ['cluster', 'show', 'n3'])) ?? [];
    // The healing threshold of 1 s counts as the offline threshold of 11 s.
    assert.equal(bound, '69');
    const lost = lab.member(3);
    const blocks = [lab.member(1), lab.member(2)].flatMap((other) => [
      { at: lost, from: other },
      { at: other, from: lost },
    ]);
    reconnect = await block(blocks, 'cut');
    const cutMs = readUptimeMs();
    const { status } = await untilHeld(open(), 'web', (member) => member !== 'n3');
    assert.deepEqual([status?.epoch, status?.healed?.from], [2, 'n3']);
    assert.match(await runMuster(open(), ['info', 'web']), /^Healed: .* its disk on n3 was abandoned$/m);
    const [first, second, ...more] = runsOf(open(), 'web');
    assert(first !== undefined && second !== undefined && more.length === 0);
    const stopped = (first.untilMs - cutMs) / 1_000;
    const started = (second.fromMs - cutMs) / 1_000;
    console.log(
      `      stopped after ${stopped.toFixed(1)} s, started after ${started.toFixed(1)} s, bound ${bound} s`,
    );
    assert(stopped < started && started < Number(bound));
  });

  it('leaves an instance with a local disk running on the partitioned member', async () => {
    assert.equal((await open().get(instances, 'data')).status?.member, 'n3');
    assert.deepEqual(runningOn(open(), 'data'), ['n3']);
  });

  it('leaves an instance whose evacuation mode is stop where it is', async () => {
    const { status } = await open().get(instances, 'stays');
    assert.deepEqual([status?.member, findCondition(status, 'Healable')?.reason], ['n3', 'StaysOnMember']);
    assert.deepEqual(runningOn(open(), 'stays'), ['n3']);
  });

  it('readmits the returning member through quarantine, and runs no instance twice', async () => {
    await reconnect();
    await untilHealing(open(), 'n3', /^Watched/);
    const own = open().lab.member(3).dataDirectory;
    assert(!(await readdir(path.join(own, 'instances'))).includes('default_web'));
    await waitUntilReady(open(), ['data']);
    await eventually('the old disk in the trash', healingWaitMs, async () => {
      const kept = (await open().list(trashItems)).filter(({ spec }) => spec.of.name === 'web');
      const disks = (await readdir(path.join(own, 'pools', 'local', 'instances'))).filter((one) =>
        one.includes('web'),
      );
      assert.deepEqual(
        kept.map(({ spec }) => [spec.reason, spec.disk]),
        [['Healed', ...disks]],
      );
      assert.equal((await open().get(members, 'n3')).status?.strays, undefined);
      const reasons = (await open().kubectl(['get', 'events', '-A', '-o=jsonpath={.items[*].reason}'])).split(
        ' ',
      );
      assert.deepEqual(
        ['Fencing', 'Fenced', 'Healed', 'Quarantined'].filter((one) => !reasons.includes(one)),
        [],
      );
    });
    assert.deepEqual([runsOf(open(), 'web').length, runsOf(open(), 'data').length], [2, 1]);
  });
});
