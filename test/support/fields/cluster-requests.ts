import assert from 'node:assert/strict';
import { identifyProcess, sendSignal } from '../../../scripts/lab/processes.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { reviewMaintenance } from '../../../src/workflows/review-maintenance.ts';
import { eventually } from '../eventually.ts';
import type { Subject, World } from './field-case.ts';
import { describeCondition, launchOn, setCluster } from './world.ts';

const healingOn = { healingThresholdSeconds: 1 };

export const healingFields: Subject<World> = {
  title: 'healing',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    await launchOn(world, 'web', 'n2', { healing: 'recreate' });
    await setCluster(world);
    return world;
  },
  cases: [
    {
      field: 'healingThresholdSeconds',
      good: {
        value: 60,
        observe: async ({ cluster }) => describeCondition(await cluster.get(instances, 'web'), 'Healable'),
        before: /^HealingOff/,
        after: /^Recreatable/,
      },
    },
    {
      field: 'offlineThresholdSeconds',
      base: healingOn,
      good: {
        value: 1_020,
        observe: async ({ cluster }) => (await cluster.get(members, 'n2')).status?.healing?.boundSeconds,
        before: /^\d\d$/,
        after: /^10\d\d$/,
      },
    },
    {
      field: 'healing.requireFencing',
      base: healingOn,
      good: {
        value: true,
        observe: async ({ api }) =>
          (await reviewMaintenance({ clusterApi: api }, { action: 'Fail', member: 'n2' })).counts,
        before: /"Heal":1/,
        after: /"Down":1/,
      },
    },
  ],
};

async function describeShutdown({ cluster }: World): Promise<string> {
  const { state = 'none', problems = [] } = (await cluster.get(clusters, clusterName)).status?.shutdown ?? {};
  return `${state}, web is ${(await cluster.get(instances, 'web')).status?.state}; ${problems.join()}`;
}

/** Stops the container's init, which then ignores the request to shut down. */
async function hang({ cluster }: World): Promise<void> {
  const init = await eventually('init', 30_000, async () => {
    const found = await identifyProcess((await cluster.get(instances, 'web')).status?.pid ?? 0);
    assert(found !== undefined);
    return found;
  });
  await sendSignal(init, 'SIGSTOP');
}

// An upgrade needs hosts that were installed from the packages.
const upgradeTest = 'test/long/upgrades/cluster-upgrade.test.ts';
const notPackaged = /not installed from the package/;

export const requestFields: Subject<World> = {
  title: 'shutdowns and upgrades',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    await launchOn(world, 'web', 'n2', { boot: { stopSeconds: 600 } });
    await setCluster(world);
    return world;
  },
  cases: [
    { field: 'upgrade.request', shownBy: upgradeTest, bad: [{ value: 'first', problem: notPackaged }] },
    {
      field: 'upgrade.allowDowntime',
      shownBy: 'test/unit/reconcilers/cluster/upgrade.test.ts',
      bad: [{ value: true, alongside: { upgrade: { request: 'second' } }, problem: notPackaged }],
    },
    {
      field: 'shutdown.request',
      good: {
        value: 'first',
        observe: describeShutdown,
        before: /web is Running/,
        after: /^Down, web is Stopped/,
      },
    },
    {
      field: 'shutdown.killAfterSeconds',
      arrange: hang,
      base: { shutdown: { request: 'second' } },
      good: {
        value: 10,
        observe: describeShutdown,
        before: /^StoppingInstances/,
        after: /^Down.*is killed/,
        back: /^Down/,
      },
    },
  ],
};
