// The cases that need five members. The last two subjects lose n4 and n5 for good.
import assert from 'node:assert/strict';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { runMuster } from '../clients/run-muster.ts';
import { eventually } from '../eventually.ts';
import { killHost, untilHeld } from '../workloads/healing.ts';
import type { Subject, World } from './field-case.ts';
import { applyAsGit, create, inDefault, moveTo, setCluster, signal } from './world.ts';

const { newest } = ownFeatureLevels;
const lost = ['n4', 'n5'];
/** The members that run this release. The others imitate the previous one. */
export const upgraded = new Set<string>();

const listWithRole =
  (role: string) =>
  async ({ cluster }: World) =>
    (await cluster.list(members))
      .filter(({ status }) => status?.databaseRole === role)
      .map(({ metadata }) => metadata.name);
const countWithRole = (role: string) => async (world: World) => (await listWithRole(role)(world)).length;

export const databaseFields: Subject<World> = {
  title: 'database roles',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    await setCluster(world);
    return world;
  },
  cases: [
    {
      field: 'maxStandby',
      good: { value: 0, observe: countWithRole('stand-by'), before: /^2$/, after: /^0$/ },
    },
    {
      field: 'maxVoters',
      good: { value: 5, observe: countWithRole('voter'), before: /^3$/, after: /^5$/ },
      bad: [{ value: 7, problem: /7 voters need as many members/ }],
    },
  ],
};

const held = { healingThresholdSeconds: 1, offlineThresholdSeconds: 11, healing: { requireFencing: true } };

/** Powers all hosts off. The three voters return with the new release, and the two others, with two instances each, do not. */
async function cutPower(world: World): Promise<void> {
  const { cluster } = world;
  const all = await cluster.lab.listMembers();
  await applyAsGit(world, clusters, { name: clusterName }, held);
  for (const { name, address } of all.slice(0, 3))
    await applyAsGit(world, members, { name }, { address, roles: ['control-plane'] });
  await Promise.all(
    lost.flatMap((member) =>
      ['a', 'b'].map(async (suffix) => {
        const spec = { image: 'busybox', healing: 'recreate', placement: { member } };
        await create(world, instances, inDefault(member + suffix), { spec }, new AsyncDisposableStack());
        await moveTo(world, member + suffix, member);
        await untilHeld(cluster, member + suffix, (on) => on === member);
      }),
    ),
  );
  await eventually('voters', 60_000, async () =>
    assert.deepEqual(await listWithRole('voter')(world), ['n1', 'n2', 'n3']),
  );
  await Promise.all(all.map(killHost));
  for (const { name } of all) upgraded.add(name);
  await Promise.all(all.slice(0, 3).map((member) => cluster.lab.start(member)));
  await eventually('an API', 60_000, () => cluster.list(members));
}

const prepareOutage = async (world: World): Promise<World> => {
  if (upgraded.size === 0) await cutPower(world);
  return world;
};

async function describeLost({ cluster }: World): Promise<string> {
  const said = await Promise.all(
    lost.map(async (name) => (await cluster.get(members, name)).status?.healing),
  );
  return said.map((one) => `${one?.state}: ${one?.message}`).join('\n');
}

/** Confirms that the next lost member is off, and returns what it reports until its instances run elsewhere. */
async function healNext({ api, cluster }: World): Promise<string> {
  const [name] = (await cluster.list(instances)).flatMap(({ status }) =>
    lost.filter((one) => one === status?.member),
  );
  if (name === undefined) return 'none left';
  const { resourceVersion } = await api.list(members, {}, signal);
  const healed = new AbortController();
  const said = new Set<string | undefined>();
  const listening = (async () => {
    for await (const event of api.watch(
      members,
      { resourceVersion, fieldSelector: `metadata.name=${name}` },
      healed.signal,
    ))
      if ('object' in event) said.add(event.object.status?.healing?.message);
  })().catch(() => undefined); // ends with the abort
  await runMuster(cluster, ['cluster', 'fenced', name, '--yes']);
  for (const suffix of ['a', 'b']) await untilHeld(cluster, name + suffix, (on) => !lost.includes(on));
  healed.abort();
  await listening;
  return `healed: ${[...said].join('; ')}`;
}

export const outageFields: Subject<World> = {
  title: 'healing after a power cut',
  kind: 'Cluster',
  name: 'cluster',
  base: held,
  prepare: prepareOutage,
  cases: [
    {
      field: 'healing.coldStartSeconds',
      good: {
        value: 0,
        observe: describeLost,
        before: /may still be starting/,
        after: /Fencing/,
        back: /Fencing|Fenced/,
      },
    },
    {
      field: 'healing.maxMembers',
      base: { healing: { coldStartSeconds: 0 } },
      good: {
        value: 2,
        observe: describeLost,
        before: /maxMembers is 1/,
        after: /^Fenc.*\nFenc/,
        back: /^Fenc.*\nFenc/,
      },
    },
    {
      field: 'healing.maxInstances',
      base: { healing: { coldStartSeconds: 0, maxMembers: 2, maxInstances: 1 } },
      good: {
        value: 2,
        observe: healNext,
        before: /maxInstances/,
        after: /^healed(?!.*maxInstances)/,
        back: /none left/,
      },
    },
  ],
};

async function describeHold({ cluster }: World): Promise<string> {
  const { featureLevel, upgradeHold } = (await cluster.get(clusters, clusterName)).status ?? {};
  return upgradeHold?.message ?? `level ${featureLevel}`;
}

const finishing = {
  observe: describeHold,
  before: /until these members report/,
  after: /as spec.upgradeHold requests/,
};

export const holdFields: Subject<World> = {
  title: 'the hold after an upgrade',
  kind: 'Cluster',
  name: 'cluster',
  prepare: prepareOutage,
  cases: [
    { field: 'upgradeHold.hours', good: { value: 0, ...finishing } },
    {
      field: 'upgradeHold.finish.level',
      good: { value: newest, ...finishing },
      bad: [{ value: newest + 1, refused: /no member supports level/ }],
    },
    {
      field: 'upgradeHold.finish.withoutMembers',
      base: { upgradeHold: { finish: { level: newest } } },
      good: {
        value: lost,
        observe: describeHold,
        before: /waiting for n4, n5/,
        after: new RegExp(`^level ${newest}$`),
        back: /^level/,
      },
      bad: [{ value: ['n9'], refused: /there is no member n9/ }],
    },
  ],
};
