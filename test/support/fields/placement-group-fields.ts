import assert from 'node:assert/strict';
import { instances, members, placementGroups } from '../../../src/api/generated/resources.ts';
import type { Subject, World } from './field-case.ts';
import { applyAsGit, inDefault, launchOn, moveTo, remove, tryPlacing } from './world.ts';

const name = 'pair';
const inGroup = { placement: { placementGroup: name } };
const base = { policy: 'spread', rigor: 'permissive' };
const strict = { rigor: 'strict' };
const violated = /instances share a/;

async function placeNext(world: World): Promise<string> {
  return (await tryPlacing(world, inGroup)).status?.member ?? 'nowhere';
}

async function countMembersInUse({ cluster }: World): Promise<number> {
  const all = await cluster.list(instances);
  assert(all.every(({ status }) => status?.move === undefined));
  return new Set(all.map(({ status }) => status?.member)).size;
}

/** Puts `a` on n1, and `b` on the given member. */
const arrangeOn = (member: string) => async (world: World) => {
  await applyAsGit(world, placementGroups, inDefault(name), base);
  await moveTo(world, 'a', 'n1');
  await moveTo(world, 'b', member);
};

export const placementGroupFields: Subject<World> = {
  title: 'a placement group',
  kind: 'PlacementGroup',
  name,
  base,
  async prepare(world) {
    await applyAsGit(world, placementGroups, inDefault(name), base);
    world.cleanUp.defer(() => remove(world, placementGroups, inDefault(name)));
    await Promise.all(['a', 'b'].map((one) => launchOn(world, one, 'n1', inGroup)));
    // n1 and n3 stay in the same failure domain.
    const { address } = world.cluster.lab.member(2);
    await applyAsGit(world, members, { name: 'n2' }, { address, failureDomain: 'annex' });
    world.cleanUp.defer(() => applyAsGit(world, members, { name: 'n2' }, { address }));
    return world;
  },
  cases: [
    {
      field: 'description',
      good: {
        value: 'two of a kind',
        observe: ({ cluster }) => cluster.kubectl(['get', 'placementgroups', '-o', 'wide']),
        before: /^(?!.*two of a kind)/s,
        after: /two of a kind/,
      },
    },
    { field: 'policy', good: { value: 'compact', observe: placeNext, before: /n[23]/, after: /n1/ } },
    {
      field: 'policy',
      base: { ...strict, policy: 'compact' },
      bad: [{ value: 'spread', problem: violated }],
    },
    { field: 'rigor', bad: [{ value: 'strict', problem: violated }] },
    { field: 'autoRepair', bad: [{ value: true, refused: /needs the rigor strict/ }] },
    {
      field: 'autoRepair',
      base: strict,
      unhealthy: 'base',
      good: { value: true, observe: countMembersInUse, before: /^1$/, after: /^2$/, back: /^2$/ },
    },
    {
      field: 'scope',
      arrange: arrangeOn('n3'),
      base: strict,
      bad: [{ value: 'failureDomain', problem: violated }],
    },
    {
      field: 'scope',
      arrange: arrangeOn('n2'),
      base: strict,
      good: { value: 'failureDomain', observe: placeNext, before: /n3/, after: /nowhere/ },
    },
    {
      field: 'rigor',
      arrange: arrangeOn('n2'),
      base: { scope: 'failureDomain' },
      good: { value: 'strict', observe: placeNext, before: /n\d/, after: /nowhere/ },
    },
  ],
};
