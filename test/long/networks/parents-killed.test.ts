import assert from 'node:assert/strict';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { instances, networks } from '../../../src/api/generated/resources.ts';
import { elapse } from '../../support/elapse.ts';
import {
  buildObject,
  buildPlacedInstance,
  createSurroundings,
  getInstance,
} from '../../support/host/host-objects.ts';
import { createTestHost, eventually } from '../../support/host/test-host.ts';

const rounds = 4;
const each = 25;
const limitMs = 240_000;
const open = { unfilteredInstances: ['*'] };
const specs: Readonly<Record<string, Network['spec']>> = {
  port: { type: 'host-bridge', parent: 'their0' },
  mac: { type: 'macvlan', parent: 'wire0' },
  ip: { type: 'ipvlan', parent: 'wire0', ...open },
  nic: { type: 'physical', parent: 'idle0', ...open },
  routed: { type: 'routed', parent: 'wire0', grants: [{ instances: ['*'], routes: ['192.0.2.0/24'] }] },
};
const nic = (network: string, more: object = {}) => ({ type: 'nic', nic: { network, ...more } });
const devices = {
  eth0: nic('port0'),
  eth1: nic('mac0'),
  eth2: nic('lent'),
  eth3: nic('routed0', { ipv4Address: '192.0.2.5' }),
};

describe('long: networks on a parent, under kills of the agent', function () {
  this.timeout(30 * 60_000);

  it('leave no state on the host after 100 networks of each type are created and deleted', async () => {
    const [host, far] = await Promise.all([createTestHost('churn'), createTestHost('far')]);
    using _ = { [Symbol.dispose]: () => [host, far].forEach((one) => one.dispose()) };
    const run = (script: string): string => host.run('sh', '-ec', script);
    run(`for one in wire spare idle; do ip link add \${one}0 type veth peer name \${one}1 netns ${far.namespace}; done
      ip link set wire0 up; ip link add their0 up address 02:00:00:00:00:01 type bridge`);
    let agent = await host.startAgent();
    const killSoon = async (): Promise<void> => {
      await elapse(Math.random() * 3_000, 'fault');
      await agent.kill();
      agent = await host.startAgent();
    };
    const untilCreated = (count: number) =>
      eventually(
        async () => {
          await elapse(500, 'pacing');
          const all = (await agent.ask({ verb: 'list', resource: networks })) as readonly Network[];
          return all.filter(({ status }) => status?.members?.[0]?.state === 'Created').length;
        },
        (seen) => seen === count,
        limitMs,
      );
    const takeStock = (): string =>
      run(`ip -br link | awk '{ print $1, $3 }' | sort; ip neigh show proxy; ip route; nft list tables
        cd ${host.dataDir}; ls ports networks records/networks; sleep 0.5`);
    await createSurroundings(agent, '10.91.10.1/24');
    await untilCreated(1);
    const before = takeStock();
    const all = Object.entries(specs).flatMap(([name, spec]) =>
      Array.from({ length: each }, (__, index) => buildObject('Network', `${name}${index}`, { spec })),
    );
    // On a parent of its own: other networks would miss one that a container has taken.
    all.push(buildObject('Network', 'lent', { spec: { ...specs['nic'], parent: 'spare0' } }));
    for (let round = 0; round < rounds; round += 1) {
      for (const object of all) await agent.ask({ verb: 'create', resource: networks, object });
      const object = buildPlacedInstance('user', { devices, boot: { stopSeconds: 1 } });
      await agent.ask({ verb: 'create', resource: instances, object });
      await killSoon();
      await untilCreated(1 + all.length);
      await eventually(
        () => getInstance(agent, 'user'),
        (seen) => isTrue(seen?.status, 'Ready'),
        limitMs,
      );
      assert.notEqual(takeStock(), before);
      await agent.ask({ verb: 'delete', resource: instances, name: object.metadata });
      for (const { metadata: name } of all) await agent.ask({ verb: 'delete', resource: networks, name });
      await killSoon();
      await eventually(takeStock, (seen) => seen === before, limitMs);
      await eventually(
        () => getInstance(agent, 'user'),
        (seen) => seen === undefined,
        limitMs,
      );
    }
  });
});
