import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { secrets } from '../../../src/api/builtin.ts';
import {
  clusterGroups,
  disruptionBudgets,
  instances,
  members,
} from '../../../src/api/generated/resources.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import { reviewMaintenance } from '../../../src/workflows/review-maintenance.ts';
import { createKey } from '../clusters/pre-shared-keys.ts';
import type { Subject, World } from './field-case.ts';
import {
  applyAsGit,
  ask,
  create,
  createSecret,
  inDefault,
  launchOn,
  listOpenPorts,
  moveTo,
  remove,
  runOn,
  setCluster,
  signal,
  tryPlacing,
} from './world.ts';

const at = ({ cluster }: World, host: number, port = 8443): string =>
  `${describeNetwork(cluster.lab.spec)}.${host}:${port}`;
const base = (world: World) => ({ address: at(world, 13) });
const readThroughLxd = async (world: World): Promise<string> =>
  (await ask(world, '/1.0/cluster/members/n3')).body;
const placeIn = (clusterGroup: string) => async (world: World) =>
  (await tryPlacing(world, { placement: { clusterGroup } })).status?.member;

export const memberFields: Subject<World> = {
  title: 'a member',
  kind: 'Member',
  name: 'n3',
  base,
  async prepare(world) {
    await create(world, clusterGroups, { name: 'fast' }, { spec: {} });
    await setCluster(world, { lxdAPI: { https: true } });
    world.cleanUp.defer(() => applyAsGit(world, members, { name: 'n3' }, base(world)));
    return world;
  },
  cases: [
    {
      field: 'description',
      good: { value: 'top shelf', observe: readThroughLxd, before: /"description":""/, after: /"top shelf"/ },
    },
    {
      field: 'config.*',
      good: {
        value: 'ann',
        observe: readThroughLxd,
        before: /^(?!.*user\.note)/,
        after: /"user.note":"ann"/,
      },
    },
    {
      field: 'failureDomain',
      base: { failureDomain: 'rack1' },
      good: {
        value: 'default',
        observe: async ({ api }) =>
          (await reviewMaintenance({ clusterApi: api }, { action: 'Fail', failureDomain: 'default' })).loss
            ?.members,
        before: /^\["n1","n2"]/,
        after: /"n3"/,
      },
    },
    {
      field: 'groups',
      good: { value: ['fast'], observe: placeIn('fast'), before: /nothing/, after: /^n3$/ },
      bad: [{ value: ['default', 'absent'], problem: /cluster group "absent" does not exist/ }],
    },
    {
      field: 'scheduling',
      base: { groups: ['fast'] },
      good: { value: 'manual', observe: placeIn('fast'), before: /^n3$/, after: /nothing/ },
    },
    {
      field: 'clientAddresses',
      good: {
        value: (world) => [at(world, 13, 9443)],
        observe: (world) => listOpenPorts(world, 3, [9443]),
        before: /^\[]/,
        after: /9443/,
      },
      bad: [{ value: (world) => [at(world, 99)], problem: /cannot listen on .*99:8443/ }],
    },
    {
      field: 'watchdog',
      shownBy: 'test/long/healing/watchdog.test.ts',
      bad: [{ value: '/dev/watchdog999', problem: /this host has no \/dev\/watchdog999/ }],
    },
    {
      field: 'update',
      shownBy: 'test/long/upgrades/cluster-upgrade.test.ts',
      bad: [{ value: 'now', problem: /spec\.update: it was not installed/ }],
    },
    {
      field: 'roles',
      good: {
        value: ['witness'],
        observe: (world) => runOn(world, 3, 'ip -o link show type bridge'),
        before: /: /,
        after: /^$/,
      },
    },
    {
      field: 'address',
      good: {
        value: (world) => at(world, 13, 8444),
        observe: (world) => listOpenPorts(world, 3, [8443, 8444]),
        before: /^\[8443]/,
        after: /^\[8444]/,
      },
      bad: [{ value: (world) => at(world, 99), problem: /99:8443/ }],
    },
  ],
};

export const declaredMemberFields: Subject<World> = {
  title: 'a member that has not joined',
  kind: 'Member',
  name: 'n9',
  base: (world) => ({ address: at(world, 19) }),
  async prepare(world) {
    await createSecret(world, 'psk-n9', { key: createKey() });
    world.cleanUp.defer(() => remove(world, members, { name: 'n9' }));
    return world;
  },
  cases: [
    {
      field: 'preSharedKeySecret',
      unhealthy: 'always',
      good: {
        value: 'psk-n9',
        observe: async ({ api }) =>
          (await api.get(secrets, { namespace: systemNamespace, name: 'join-token-n9' }, signal))
            ? 'a token'
            : 'none',
        before: /a token/,
        after: /none/,
      },
      bad: [{ value: 'absent', problem: /Secret .*absent/ }],
    },
  ],
};

async function locate({ cluster }: World): Promise<string> {
  const { status } = await cluster.get(instances, 'web');
  const { state } = (await cluster.get(members, 'n3')).status ?? {};
  return `${state}: ${status?.state} on ${status?.member}`;
}

const home = /^Online: Running on n3/;
const away = /^Evacuated: Running on n[12]/;
const evacuated = { evacuated: true };

async function comeHome(world: World): Promise<void> {
  await applyAsGit(world, members, { name: 'n3' }, base(world));
  await moveTo(world, 'web', 'n3');
}

export const evacuationFields: Subject<World> = {
  title: 'an evacuation',
  kind: 'Member',
  name: 'n3',
  base,
  async prepare(world) {
    await launchOn(world, 'web', 'n3');
    return world;
  },
  cases: [
    { field: 'roles', bad: [{ value: ['witness'], refused: /web/ }] },
    { field: 'evacuated', good: { value: true, observe: locate, before: home, after: away } },
    {
      field: 'evacuation.mode',
      good: {
        value: 'stop',
        alongside: evacuated,
        observe: locate,
        before: home,
        after: /^Evacuated: Stopped on n3/,
      },
    },
    {
      field: 'evacuation.skipReturn',
      base: evacuated,
      good: {
        value: true,
        alongside: { evacuated: false },
        observe: locate,
        before: away,
        after: /^Online: Running on n[12]/,
        back: away,
      },
    },
    {
      field: 'evacuation.ignoreBudgets',
      async arrange(world) {
        await comeHome(world);
        const spec = { selector: { matchLabels: { app: 'web' } }, minAvailable: 1 };
        await create(world, disruptionBudgets, inDefault('web'), { spec });
      },
      base: evacuated,
      unhealthy: 'base',
      good: { value: true, observe: locate, before: /^Evacuating: Running on n3/, after: away, back: away },
    },
    {
      field: 'evacuation.remove',
      base: { ...evacuated, evacuation: { ignoreBudgets: true } },
      good: {
        value: true,
        observe: async ({ cluster }) =>
          (await cluster.list(members)).map(({ metadata }) => metadata.name).join(),
        before: /^n1,n2,n3$/,
        after: /^n1,n2$/,
        back: 'never',
      },
      bad: [{ value: true, alongside: { evacuated: false }, refused: /requires evacuated/ }],
    },
  ],
};

export const loneMemberFields: Subject<World> = {
  title: 'the only member',
  kind: 'Member',
  name: 'n1',
  base: (world) => ({ address: at(world, 11) }),
  prepare: (world) => Promise.resolve(world),
  cases: [
    {
      field: 'evacuation.ignoreQuorum',
      good: {
        value: true,
        alongside: evacuated,
        observe: async ({ cluster }) => (await cluster.get(members, 'n1')).status?.state,
        before: /^Online/,
        after: /^Evacuated/,
      },
      bad: [{ value: false, alongside: evacuated, refused: /quorum|only member/ }],
    },
  ],
};
