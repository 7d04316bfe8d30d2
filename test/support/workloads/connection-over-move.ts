import assert from 'node:assert/strict';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { addressOf, buildInstance } from './instances.ts';
import { driveMachine, importMachineImage } from './machines.ts';
import { waitUntilSettled } from './moves.ts';
import { launchGuests, untilReaches } from './networks.ts';

/** A container on n1 holds one TCP connection to a machine, which moves live from n1 to n2. */
export async function assertConnectionSurvivesMove(cluster: TestCluster, network: string): Promise<void> {
  const { patch, sh, until } = driveMachine(() => cluster, 'vm');
  await importMachineImage(cluster);
  await cluster.apply(
    buildInstance('vm', {
      type: 'virtual-machine',
      image: 'guest',
      resources: { memory: '256MiB' },
      migration: { stateful: true, maxPauseMilliseconds: 120_000 },
      placement: { member: 'n1' },
      devices: { eth0: { type: 'nic', nic: { network } } },
    }),
  );
  const [caller] = await launchGuests(cluster, [{ name: 'caller', member: 'n1', nic: { network } }]);
  const address = addressOf(
    await until(
      'has an address',
      ({ addresses }) => addresses?.some(({ family }) => family === 'inet') === true,
    ),
  );
  // It takes one connection and no second.
  await sh(
    'setsid nc -l -p 7 -e cat </dev/null >/dev/null 2>&1 & until netstat -ltn | grep -q :7; do sleep 0.2; done',
  );
  await untilReaches(caller, 'vm');
  await caller.run(`: >/tmp/said; tail -f /tmp/said 2>&- | nc ${address} 7 >/tmp/heard 2>&1 &`);
  const assertEchoes = async (word: string): Promise<void> => {
    await caller.run(`echo ${word} >>/tmp/said`);
    await eventually(`echo of ${word}`, 60_000, async () => {
      assert.match((await caller.run('cat /tmp/heard')).stdout, new RegExp(word));
    });
  };
  await assertEchoes('before');
  await patch({ placement: { member: 'n2' } });
  await waitUntilSettled(cluster, 'vm', 'n2');
  await assertEchoes('after');
  assert.match(await sh('ip -4 addr show eth0'), new RegExp(`inet ${address}/`));
}
