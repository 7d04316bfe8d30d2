import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import type { Network } from '../../../../src/api/generated/network.ts';
import { networks } from '../../../../src/api/generated/resources.ts';
import { silentLogger } from '../../../../src/base/logger.ts';
import { renderBridge } from '../../../../src/hostagent/network/bridge/render-bridge.ts';
import {
  createNetworkAgent,
  type NetworkAgentDeps,
  type NetworkRecord,
} from '../../../../src/hostagent/network/network-agent.ts';
import { createSimNetworkDriver } from '../../../../src/hostagent/sim/sim-network-driver.ts';
import type { SimHost, SimStore } from '../../../../src/hostagent/sim/sim-state.ts';
import { buildCondition, buildNetwork, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const name = 'twin';
const subnet = '10.60.0.1/24';
const refused = { conditions: [buildCondition('Allocated', { status: 'False', reason: 'SubnetTaken' })] };

/** A member and one network that asks for the subnet. */
function build(differences: Partial<NetworkAgentDeps> = {}) {
  const host: SimHost = { pools: new Map(), networks: new Map(), instances: new Map(), nextPid: 1 };
  const store: SimStore = { host, change: (change) => Promise.resolve(change(host)) };
  const held = new Map<string, NetworkRecord>();
  const cache: { network: Network | undefined } = { network: undefined };
  const guardedBy: unknown[] = [];
  const clusterApi = new MemoryClusterApi();
  const reconcile = createNetworkAgent({
    memberName: 'm1',
    clusterApi,
    clock: new FakeClock(),
    random: () => 0,
    logger: silentLogger,
    events: { record: () => undefined },
    drivers: { bridge: createSimNetworkDriver(store, (spec) => renderBridge(spec, '/networks')) },
    records: {
      get: (key) => Promise.resolve(held.get(key)),
      list: () => Promise.resolve([...held.keys()]),
      put: (key, record) => Promise.resolve(void held.set(key, record)),
      remove: (key) => Promise.resolve(void held.delete(key)),
    },
    networks: {
      start: () => undefined,
      synced: Promise.resolve(),
      get: () => cache.network,
      list: () => [],
      subscribe: () => () => undefined,
    },
    reconcilePolicies: ({ spec }) => Promise.resolve(void guardedBy.push(spec.acls)),
    listHosts: () => [],
    hasPortsOn: () => Promise.resolve(false),
    portsSynced: Promise.resolve(),
    ...differences,
  });
  return {
    guardedBy,
    held,
    change: (spec: object) => clusterApi.mergePatch(networks, { name }, { spec }, {}),
    create: () =>
      clusterApi.create(networks, buildNetwork(name, { uid: 'n1', spec: { ipv4: { address: subnet } } })),
    /** What the controller says, then one pass: the part's state, and the address of the bridge if there is one. */
    async run(status: object) {
      await clusterApi.mergePatch(networks, { name }, { status }, {});
      cache.network = await clusterApi.get(networks, { name });
      await reconcile(name, neverAborted);
      const state = (await clusterApi.get(networks, { name }))?.status?.members?.[0]?.state;
      return [state, host.networks.get(name)?.gateway];
    },
  };
}

describe('hostagent/network/network-agent', () => {
  it('does not create a network whose subnet belongs to another', async () => {
    const world = build();
    await world.create();
    assert.deepEqual(await world.run(refused), ['Pending', undefined]);
    assert.deepEqual(await world.run({ ipv4Address: subnet, conditions: null }), ['Created', subnet]);
  });

  it('does not write an unchanged record again', async () => {
    const world = build();
    await world.create();
    await world.run({ ipv4Address: subnet });
    const first = world.held.get(name) ?? assert.fail('there is no record');
    await world.run({ ipv4Address: subnet });
    assert.equal(world.held.get(name), first);
  });

  it("applies a network's ACLs even while its other setup steps fail", async () => {
    const world = build();
    await world.create();
    await world.run({ ipv4Address: subnet });
    await world.change({ acls: ['closed'], bridge: { mode: 'vxlan' } });
    await assert.rejects(
      world.run({ tunnelId: 7, nodes: [{ name: 'm1', hwaddr: '0e:00:00:00:00:01' }] }),
      /no IPv4 address is left/,
    );
    assert.deepEqual(world.guardedBy, [undefined, ['closed']]);
  });

  it('processes the NICs of a multi-member bridge only after the port cache has synced', async () => {
    const order: string[] = [];
    const world = build({
      portsSynced: setTimeout(50).then(() => void order.push('ports')),
      listHosts() {
        order.push('cards');
        return [];
      },
    });
    await world.create();
    await world.change({ bridge: { mode: 'external' } });
    const nodes = [{ name: 'm1', hwaddr: '0e:00:00:00:00:01', ipv4Address: '10.60.0.254' }];
    await world.run({ ipv4Address: subnet, nodes });
    assert.deepEqual(order, ['ports', 'cards']);
  });

  it('takes the address away from a bridge that has lost its subnet, and not while it is being chosen', async () => {
    const world = build();
    await world.create();
    await world.run({ ipv4Address: subnet });
    assert.deepEqual(await world.run({ ipv4Address: null }), ['Pending', subnet]);
    assert.deepEqual(await world.run(refused), ['Pending', undefined]);
  });
});
