import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { stopInstances } from '../../../scripts/lab/host-leftovers.ts';
import { stopMember } from '../../../scripts/lab/member-process.ts';
import { sendSignal } from '../../../scripts/lab/processes.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { clusters, fenceDevices, instances } from '../../../src/api/generated/resources.ts';
import { runLeaseMs } from '../../../src/api/healing/run-lease.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  healingWaitMs,
  launchHealable,
  runningOn,
  runsOf,
  turnHealingOn,
  untilHealing,
  untilHeld,
} from '../../support/workloads/healing.ts';
import { buildInstance } from '../../support/workloads/instances.ts';

describe('long: healing', function () {
  this.timeout(3 * healingWaitMs);
  const open = useTestCluster({ name: 'heals', members: 3, prepare: turnHealingOn });
  const third = () => open().lab.member(3);
  const isElsewhere = (member: string): boolean => member !== 'n3';
  const outlastLease = () => delay(runLeaseMs + 5_000);

  afterEach(async () => {
    await open().lab.start(third());
    for (const name of ['n1', 'n2', 'n3']) await untilHealing(open(), name, /^Watched/);
    await open().kubectl(['delete', 'instances,fencedevices', '--all']);
  });

  it('stops an instance when musterd hangs on its member (the leader), and later moves it back to that member', async () => {
    const member = (await open().get(clusters, 'cluster')).status?.leader ?? '';
    const index = Number(member.slice(1));
    await open().apply(buildInstance('tied', { healing: 'recreate', placement: { member } }));
    await untilHeld(open(), 'tied', (on) => on === member);
    await launchHealable(open(), 'bystander', `n${(index % 3) + 1}`);
    const musterd = await open().pidOf(open().lab.member(index));
    await sendSignal(musterd, 'SIGSTOP');
    try {
      const { status } = await untilHeld(open(), 'tied', (on) => on !== member, (index % 3) + 1);
      assert.deepEqual(runningOn(open(), 'tied'), [status?.member]);
    } finally {
      await sendSignal(musterd, 'SIGCONT');
    }
    assert.equal((await untilHeld(open(), 'tied', (on) => on === member)).status?.epoch, 3);
    assert.deepEqual([runsOf(open(), 'tied').length, runsOf(open(), 'bystander').length], [3, 1]);
  });

  it('treats neither a restart nor a planned stop as a failure, until a user confirms that the host is off', async () => {
    await launchHealable(open(), 'calm', 'n3');
    await assert.rejects(runMuster(open(), ['cluster', 'fenced', 'n3', '--yes']), /is online/);
    await open().kill(third());
    await open().lab.start(third());
    await outlastLease();
    await stopMember(third());
    await Promise.all([untilHealing(open(), 'n3', /^Waiting: it was shut down on purpose/), outlastLease()]);
    assert.deepEqual([runningOn(open(), 'calm'), runsOf(open(), 'calm').length], [['n3'], 1]);
    await stopInstances(third());
    await runMuster(open(), ['cluster', 'fenced', 'n3', '--yes']);
    await untilHeld(open(), 'calm', isElsewhere);
  });

  it('confirms a fence device first, and heals only when it says that the host is off', async () => {
    // Debian's fence_dummy keeps the state of its plug in a file.
    const plug = path.join(open().directory, 'plug');
    const secret = [
      '-n',
      'muster-system',
      'create',
      'secret',
      'generic',
      'pdu',
      `--from-literal=status_file=${plug}`,
    ];
    const applyUntil = async (reason: string): Promise<void> => {
      const { apiVersion, kind } = fenceDevices;
      const spec = { member: 'n3', agent: 'fence_dummy', secretName: 'pdu', description: reason };
      await open().apply({ apiVersion, kind, metadata: { name: 'pdu' }, spec });
      await eventually(reason, healingWaitMs, async () => {
        const ready = findCondition((await open().get(fenceDevices, 'pdu')).status, 'Ready');
        assert.equal(ready?.reason, reason, ready?.message ?? '');
      });
    };
    await applyUntil('AgentFailed');
    await writeFile(plug, 'off');
    await open().kubectl(secret);
    await applyUntil('WrongHost');
    await writeFile(plug, 'on');
    await applyUntil('Confirmed');
    await launchHealable(open(), 'wired', 'n3');

    await open().kill(third());
    await open().kubectl(['-n', 'muster-system', 'delete', 'secret', 'pdu']);
    await untilHealing(open(), 'n3', /^Fenced.*secret "pdu" does not exist.*cannot verify/);
    assert.deepEqual(runningOn(open(), 'wired'), []);
    await open().kubectl(secret);
    await untilHeld(open(), 'wired', isElsewhere);
    assert.equal(await readFile(plug, 'utf8'), 'off');
  });

  it('stops and moves nothing once healing is turned off', async () => {
    await launchHealable(open(), 'free', 'n3');
    await runMuster(open(), ['cluster', 'unset', 'cluster.healing_threshold']);
    await eventually('end of the guard', healingWaitMs, async () => {
      const { stdout } = await open().onHost(third(), [
        'pgrep',
        '-f',
        `muster-guard.*${third().dataDirectory}`,
      ]);
      assert.equal(stdout, '');
    });
    await open().kill(third());
    await outlastLease();
    const { status } = await open().get(instances, 'free');
    assert.deepEqual(
      [runningOn(open(), 'free'), findCondition(status, 'Healable')?.reason],
      [['n3'], 'HealingOff'],
    );
    await turnHealingOn(open());
  });
});
