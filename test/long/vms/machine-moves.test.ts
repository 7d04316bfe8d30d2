import assert from 'node:assert/strict';

import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { assertAnswers, buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import { waitUntilSettled } from '../../support/workloads/moves.ts';

const moveCount = Number(process.env['MUSTER_TEST_MOVES'] ?? 2);
// Counts in its memory and writes each number through to its disk: if the two are ever of different moments, a line is wrong.
const count = 'n=0; while n=$((n + 1)); do echo $n >>/root/count; sync; sleep 0.3; done';
const check = `before=$(wc -l </root/count); until [ $(wc -l </root/count) -gt $before ]; do sleep 0.2; done
echo 3 >/proc/sys/vm/drop_caches; awk '$1 != NR { print "wrong line", NR; exit }' /root/count
dmesg | grep -iE 'ext4-fs error|i/o error'; cat /proc/sys/kernel/random/boot_id`;

describe('long: a virtual machine keeps its memory', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vmlive', members: 2, prepare: importMachineImage });
  const { patch, sh, until, untilReady, untilTold } = driveMachine(cluster, 'vm');
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  let bootId = '';

  const assertGoesOn = async (): Promise<void> => {
    await untilReady();
    assert.equal(await sh(check), bootId);
  };
  const findMembers = async () => {
    const index = (await untilReady()).status?.member === 'n1' ? 1 : 2;
    return { source: cluster().lab.member(index), target: cluster().lab.member(3 - index) };
  };
  const assertAloneOn = async (member: string): Promise<void> => {
    await waitUntilSettled(cluster(), 'vm', member);
    await assertGoesOn();
  };

  before(async () => {
    await cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'guest',
        resources: { memory: '256MiB' },
        migration: { stateful: true, maxPauseMilliseconds: 120_000 },
        placement: { member: 'n1' },
        devices: { trust: { type: 'tpm' } },
      }),
    );
    await untilReady();
    const memory = await sh('grep MemTotal /proc/meminfo');
    await patch({ resources: { cpus: 2, memory: '384MiB' } });
    await sh(`while grep -q '${memory}' /proc/meminfo; do sleep 0.5; done`);
    bootId = await sh(
      `setsid sh -c '${count}' </dev/null >/dev/null 2>&1 & cat /proc/sys/kernel/random/boot_id`,
    );
  });

  it('keeps its memory across a stateful stop, and delays the start rather than discard the saved memory', async () => {
    await muster('stop vm --stateful');
    await patch({ running: true, resources: { cpus: 1 } });
    await untilTold(/differ from those that it ran with/);
    await patch({ resources: { cpus: 2 } });
    await assertGoesOn();
    await patch({ statefulStop: null });
  });

  it('keeps its memory in a snapshot', async () => {
    await sh('echo before >/run/word');
    await muster('snapshot vm moment --stateful');
    await sh('echo after >/run/word');
    await muster('restore vm moment');
    await assertGoesOn();
    assert.equal(await sh('cat /run/word'), 'before');
    await muster('delete vm/moment');
  });

  it('across an evacuation and a restore, by a stateful stop or a live move', async () => {
    const { source, target } = await findMembers();
    assert.match(await muster(`cluster evacuate ${source.name} -y --action stateful-stop`), /vm +Save/);
    await until('is stopped', ({ state }) => state === 'Stopped');
    await muster(`cluster restore ${source.name} -y`);
    await assertGoesOn();
    await muster(`cluster evacuate ${source.name} -y --action live-migrate`);
    await assertAloneOn(target.name);
    await muster(`cluster restore ${source.name} -y`);
    await assertAloneOn(source.name);
  });

  for (let move = 1; move <= moveCount; move += 1) {
    it(`across live move ${move}`, async () => {
      const { target } = await findMembers();
      await patch({ placement: { member: target.name } });
      const { status } = await until('has moved', ({ lastMove }) => lastMove?.to === target.name);
      assert.equal(status?.lastMove?.result, 'Moved', status?.lastMove?.message);
      await assertAloneOn(target.name);
      await assertAnswers(cluster(), [await untilReady()]);
    });
  }

  for (const victim of ['nobody', 'source', 'target'] as const) {
    it(`keeps its memory if a move is cancelled after ${victim} was killed`, async () => {
      const members = await findMembers();
      await patch({ placement: { member: members.target.name } });
      await until(
        'is being sent',
        ({ move, member }) => member === members.target.name || (move?.message ?? '').includes('left'),
      );
      if (victim !== 'nobody') {
        await cluster().kill(members[victim]);
        await cluster().lab.start(members[victim]);
      }
      await eventually('the API is back', bootMs, () =>
        patch({ placement: { member: members.source.name } }),
      );
      await assertAloneOn(members.source.name);
    });
  }

  it('keeps its CPU model, and no VM boots with a CPU model that its member does not support', async () => {
    await muster('stop vm --stateful');
    const spec = { cpuBaselines: [{ model: 'KnightsMill' }] };
    await cluster().kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', JSON.stringify({ spec })]);
    await cluster().apply(buildInstance('other', { type: 'virtual-machine', image: 'guest' }));
    await driveMachine(cluster, 'other').untilTold(/doesn't support requested features/);
    await patch({ running: true });
    await assertGoesOn();
  });
});
