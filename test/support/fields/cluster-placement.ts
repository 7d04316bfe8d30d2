import assert from 'node:assert/strict';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { instances, members, storagePools } from '../../../src/api/generated/resources.ts';
import { allocatableOf } from '../../../src/api/placement/allocatable.ts';
import { reviewMaintenance } from '../../../src/workflows/review-maintenance.ts';
import type { FieldCase, GoodValue, Subject, World } from './field-case.ts';
import { describeCondition, launchOn, moveTo, setCluster, tryPlacing } from './world.ts';

const place = async (world: World, spec?: InstanceSpec): Promise<string> => {
  const instance = await tryPlacing(world, spec);
  return `on ${instance.status?.member ?? 'none'} ${describeCondition(instance, 'Placed')} ${JSON.stringify(instance.status?.placement)}`;
};

/** An instance that fits by default no longer does at 1%. */
function limitCase(field: string, demand: (world: World) => Promise<InstanceSpec>): FieldCase<World> {
  const observe = async (world: World) => place(world, await demand(world));
  return { field, good: { value: 1, observe, before: /^on n\d/, after: /^on none/ } };
}

const allocatable = async ({ cluster }: World) => allocatableOf(await cluster.get(members, 'n1'));
const inMebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}Mi`;
const filters = [{ name: 'first', expression: 'member.name == "n1"' }];
const scores = [{ name: 'first', expression: 'member.name == "n1" ? 1 : 0' }];
const renamed: GoodValue<World> = {
  value: 'second',
  observe: (world) => place(world),
  before: /cluster's \w+ first/,
  after: /cluster's \w+ second/,
};
const toN2 = { observe: (world: World) => place(world), before: /^on n1/, after: /^on n2/ };

export const placementFields: Subject<World> = {
  title: 'placement',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    await setCluster(world);
    return world;
  },
  cases: [
    limitCase('placement.cpuPercent', async (world) => ({
      resources: { cpus: Math.floor((await allocatable(world)).cpus) },
    })),
    limitCase('placement.memoryPercent', async (world) => ({
      resources: { memory: inMebibytes((await allocatable(world)).memoryBytes / 10) },
    })),
    limitCase('placement.diskPercent', async ({ cluster }) => {
      const [{ totalBytes = 0 } = {}] = (await cluster.get(storagePools, 'local')).status?.members ?? [];
      return {
        devices: {
          root: { type: 'disk', disk: { path: '/', pool: 'local', size: inMebibytes(totalBytes / 50) } },
        },
      };
    }),
    { field: 'placement.filters.*.name', base: { placement: { filters } }, good: renamed },
    {
      field: 'placement.filters.*.expression',
      base: { placement: { filters } },
      good: { value: 'member.name == "n2"', ...toN2 },
      bad: [
        { value: 'member.rack == 1', refused: /filters\[0]\.expression/ },
        { value: 'member.name == "n9"', problem: /first refuses every member/ },
        { value: 'member.labels["rack"] == "a"', problem: /first cannot be evaluated/ },
      ],
    },
    { field: 'placement.scores.*.name', base: { placement: { scores } }, good: renamed },
    {
      field: 'placement.scores.*.expression',
      base: { placement: { scores } },
      good: { value: 'member.name == "n2" ? 1 : 0', ...toN2 },
      bad: [{ value: 'int(member.labels["speed"])', problem: /first cannot be evaluated/ }],
    },
  ],
};

const loads = ['load1', 'load2', 'load3'];

const countPlanned = async ({ api }: World): Promise<number> =>
  (await reviewMaintenance({ clusterApi: api }, { action: 'Rebalance' })).instances?.length ?? 0;

async function countMembersInUse({ cluster }: World): Promise<number> {
  const all = await cluster.list(instances);
  assert(all.every(({ status }) => status?.move === undefined));
  return new Set(all.map(({ status }) => status?.member)).size;
}

const gatherOn = (member: string) => (world: World) =>
  Promise.all(loads.map((name) => moveTo(world, name, member)));
const noMoves = { observe: countPlanned, before: /^1$/, after: /^0$/ };
const spreads = { observe: countMembersInUse, before: /^1$/, after: /^3$/, back: /^3$/ };
const atOnce = { holdSeconds: 0, maxMoves: 2 };

export const rebalancingFields: Subject<World> = {
  title: 'rebalancing',
  kind: 'Cluster',
  name: 'cluster',
  base: { rebalancing: { cooldownSeconds: 0, thresholdPercent: 5 } },
  async prepare(world) {
    const resources = { memory: inMebibytes((await allocatable(world)).memoryBytes / 4) };
    await Promise.all(loads.map((name) => launchOn(world, name, 'n1', { resources })));
    await setCluster(world);
    return world;
  },
  cases: [
    { field: 'rebalancing.thresholdPercent', good: { value: 100, ...noMoves } },
    { field: 'rebalancing.minimumGainPercent', good: { value: 100, ...noMoves } },
    { field: 'rebalancing.maxMoves', good: { value: 2, observe: countPlanned, before: /^1$/, after: /^2$/ } },
    { field: 'rebalancing.cooldownSeconds', arrange: gatherOn('n2'), good: { value: 3_600, ...noMoves } },
    { field: 'rebalancing.enabled', base: { rebalancing: atOnce }, good: { value: true, ...spreads } },
    {
      field: 'rebalancing.holdSeconds',
      arrange: gatherOn('n2'),
      base: { rebalancing: { ...atOnce, enabled: true, holdSeconds: 3_600 } },
      good: { value: 0, ...spreads },
    },
  ],
};
