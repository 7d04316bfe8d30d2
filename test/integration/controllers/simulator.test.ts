import assert from 'node:assert/strict';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { instances, members, storagePools } from '../../../src/api/generated/resources.ts';
import { hostnameLabel } from '../../../src/api/label-selector.ts';
import { buildInstance } from '../../support/build-objects.ts';
import { buildHost } from '../../support/controllers/placement-world.ts';
import { startSimulator, type Simulator } from '../../support/controllers/simulator.ts';

const buildHosts = (length: number) => Array.from({ length }, (_, index) => buildHost(`m${index}`));
const buildMany = (length: number, spec: Partial<InstanceSpec> = {}) =>
  Array.from({ length }, (_, index) => buildInstance(`i${index}`, { labels: { app: 'web' }, spec }));
const listPlaced = ({ informers }: Simulator) =>
  informers.instances.list().filter(({ status }) => status?.member !== undefined);
const namePlaced = (simulator: Simulator) => listPlaced(simulator).map(({ metadata }) => metadata.name);
const withWeb = [{ labelSelector: { matchLabels: { app: 'web' } }, topologyKey: hostnameLabel }];

describe('controllers, with simulated members', function () {
  this.timeout(180_000);

  it('work in proportion to the changes among 1,000 members, and write nothing when idle', async () => {
    await using simulator = await startSimulator(buildHosts(1_000));
    const { api } = simulator;
    const before = simulator.countPasses();
    await simulator.create(buildMany(3_000));
    await simulator.reportRunning();
    const shares = Map.groupBy(listPlaced(simulator), ({ status }) => status?.member);
    assert.deepEqual(
      [shares.size, new Set(shares.values().map(({ length }) => length))],
      [1_000, new Set([3])],
    );
    assert.ok(simulator.countPasses() - before < 8 * 3_000, `${simulator.countPasses() - before} passes`);
    // Each write of a pool goes to every member.
    assert.ok(api.countWrites(storagePools) < 30, `${api.countWrites(storagePools)} writes of the pool`);

    const countWrites = () => [instances, members, storagePools].map((resource) => api.countWrites(resource));
    const atRest = countWrites();
    await simulator.advance(30_000);
    assert.deepEqual(countWrites(), atRest);
    simulator.silence('m999');
    await simulator.advance(25_000);
    assert.equal(api.countWrites(instances) - (atRest[0] ?? 0), 3);
  });

  it('enforce anti-affinity among concurrently created instances', async () => {
    await using simulator = await startSimulator(buildHosts(40));
    await simulator.create(buildMany(50, { placement: { antiAffinity: withWeb } }));
    const chosen = listPlaced(simulator).map(({ status }) => status?.member);
    assert.deepEqual([chosen.length, new Set(chosen).size], [40, 40]);
  });

  it('give freed capacity to the highest priority', async () => {
    await using simulator = await startSimulator(buildHosts(1));
    await simulator.create(
      [0, 1, 3, 2].map((priority) =>
        buildInstance(`p${priority}`, { spec: { resources: { memory: '5Gi' }, placement: { priority } } }),
      ),
    );
    assert.deepEqual(namePlaced(simulator), ['p0']);
    await simulator.api.mergePatch(
      instances,
      { namespace: 'default', name: 'p0' },
      { spec: { resources: { memory: '1Gi' } } },
      {},
    );
    await simulator.advance(1_000);
    assert.deepEqual(namePlaced(simulator), ['p0', 'p3']);
  });

  it('place a pending instance when a member gets its label, or its affinity target appears', async () => {
    await using simulator = await startSimulator(buildHosts(3));
    const labels = { disk: 'ssd' };
    await simulator.create([
      buildInstance('cache', { spec: { placement: { affinity: withWeb } } }),
      ...buildMany(1, { placement: { memberAffinity: [{ labelSelector: { matchLabels: labels } }] } }),
    ]);
    await simulator.advance(1_000);
    assert.deepEqual(namePlaced(simulator), []);
    await simulator.api.mergePatch(members, { name: 'm2' }, { metadata: { labels } }, {});
    await simulator.advance(1_000);
    assert.deepEqual(
      listPlaced(simulator).map(({ status }) => status?.member),
      ['m2', 'm2'],
    );
  });
});
