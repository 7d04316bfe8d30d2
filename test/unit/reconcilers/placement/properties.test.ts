import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { keyOf } from '../../../../src/api/resource.ts';
import { hostnameLabel } from '../../../../src/api/label-selector.ts';
import { sortPendingInstances } from '../../../../src/reconcilers/placement/waiting-order.ts';
import { buildInstance } from '../../../support/build-objects.ts';
import { buildGroup, buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

const named = <T extends object>(prefix: string, item: fc.Arbitrary<T>, maxLength: number) =>
  fc
    .array(item, { minLength: 2, maxLength })
    .map((all) => all.map((one, index) => ({ ...one, name: `${prefix}${index}` })));
const scenes = fc.record({
  hosts: named(
    'm',
    fc.record({ domain: fc.constantFrom('x', 'y', 'z'), isOpen: fc.constantFrom(true, true, false) }),
    5,
  ),
  guests: named(
    'i',
    fc.record({
      gibibytes: fc.integer({ min: 1, max: 5 }),
      isInGroup: fc.boolean(),
      app: fc.constantFrom('web', 'db'),
      shuns: fc.constantFrom('', '', 'web', 'db'),
    }),
    10,
  ),
  group: fc.record({
    policy: fc.constantFrom('spread', 'compact'),
    rigor: fc.constantFrom('strict', 'permissive'),
    scope: fc.constantFrom('member', 'failureDomain'),
  }),
});
type Scene = typeof scenes extends fc.Arbitrary<infer T> ? T : never;
type Host = Scene['hosts'][number];
type Guest = Scene['guests'][number];
type Placed = readonly (readonly [Guest, Host])[];

function toInstance({ name, gibibytes, isInGroup, app, shuns }: Guest, member?: string): Instance {
  const antiAffinity =
    shuns === '' ? [] : [{ labelSelector: { matchLabels: { app: shuns } }, topologyKey: hostnameLabel }];
  const placement = { antiAffinity, placementGroup: isInGroup ? 'g' : undefined };
  return buildInstance(name, {
    labels: { app },
    spec: { resources: { memory: `${gibibytes}Gi` }, placement },
    status: { member },
  });
}

function buildWorld({ hosts, group }: Scene, placed: Placed) {
  const world = createPlacementWorld(
    hosts.map(({ name, domain, isOpen }) =>
      buildHost(name, { spec: { failureDomain: domain, evacuated: !isOpen } }),
    ),
  );
  world.placementGroups.put(buildGroup('g', group));
  for (const [guest, host] of placed) world.instances.put(toInstance(guest, host.name));
  return world;
}

function choose(scene: Scene, placed: Placed, guest: Guest): Host | undefined {
  const place = buildWorld(scene, placed).findPlace(toInstance(guest), { reason: 'new' });
  return scene.hosts.find(({ name }) => place.kind === 'found' && name === place.member);
}

/** The rules once more, in the slow and obvious way. */
function evaluate({ group }: Scene, placed: Placed, guest: Guest, host: Host) {
  const neighbours = placed.filter(([, other]) => other === host).map(([one]) => one);
  const placeOf = ({ name, domain }: Host): string => (group.scope === 'member' ? name : domain);
  const fellows = placed
    .filter(([{ isInGroup }]) => isInGroup && guest.isInGroup)
    .map(([, other]) => placeOf(other));
  const countAt = (place: string): number => fellows.filter((other) => other === place).length;
  const [home = placeOf(host)] = fellows.toSorted().toSorted((a, b) => countAt(b) - countAt(a));
  const breach = group.policy === 'spread' ? countAt(placeOf(host)) : Number(placeOf(host) !== home);
  const isAllowed =
    host.isOpen &&
    neighbours.reduce((sum, { gibibytes }) => sum + gibibytes, guest.gibibytes) <= 8 &&
    neighbours.every(({ app, shuns }) => app !== guest.shuns && shuns !== guest.app) &&
    (group.rigor === 'permissive' || breach === 0);
  return { isAllowed, breach };
}

/** Places the instances of many scenes one after the other, and has each decision checked. */
function checkEachDecision(
  check: (scene: Scene, placed: Placed, guest: Guest, chosen: Host | undefined) => void,
): void {
  fc.assert(
    fc.property(scenes, (scene) => {
      let placed: Placed = [];
      for (const guest of scene.guests) {
        const chosen = choose(scene, placed, guest);
        check(scene, placed, guest, chosen);
        if (chosen !== undefined) placed = [...placed, [guest, chosen]];
      }
    }),
    { numRuns: 200 },
  );
}

describe('reconcilers/placement: properties', function () {
  this.timeout(60_000);

  it('never violates a strict rule, and refuses only if every member would', () => {
    checkEachDecision((scene, placed, guest, chosen) => {
      const allowed = scene.hosts.filter((host) => evaluate(scene, placed, guest, host).isAllowed);
      assert.ok(chosen === undefined ? allowed.length === 0 : allowed.includes(chosen));
    });
  });

  it('violates a permissive rule only if it must, and minimally', () => {
    checkEachDecision((scene, placed, guest, chosen) => {
      if (chosen === undefined) return;
      const allowed = scene.hosts
        .map((host) => evaluate(scene, placed, guest, host))
        .filter(({ isAllowed }) => isAllowed);
      assert.equal(
        evaluate(scene, placed, guest, chosen).breach,
        Math.min(...allowed.map(({ breach }) => breach)),
      );
    });
  });

  it('keeps its choice when a member is added, or picks the new member if it is at least as good', () => {
    checkEachDecision((scene, placed, guest, chosen) => {
      if (chosen === undefined) return;
      const added = { name: 'added', domain: 'x', isOpen: true } as const;
      const other = choose({ ...scene, hosts: [added, ...scene.hosts] }, placed, guest);
      if (other === chosen) return;
      assert.equal(other, added);
      assert.ok(
        evaluate(scene, placed, guest, added).breach <= evaluate(scene, placed, guest, chosen).breach,
      );
    });
  });

  it('gives the same answer to the same input, in whatever order and after whatever history it came', () => {
    checkEachDecision((scene, placed, guest) => {
      const world = buildWorld({ ...scene, hosts: scene.hosts.toReversed() }, []);
      for (const other of scene.guests) world.instances.put(toInstance(other, 'm0'));
      for (const other of scene.guests) world.instances.remove(`default/${other.name}`);
      for (const [other, host] of placed.toReversed()) world.instances.put(toInstance(other, host.name));
      const instance = toInstance(guest);
      world.findPlace(instance, { reason: 'move', planned: new Map([['default/i0', 'm1']]) });
      assert.deepEqual(
        world.findPlace(instance, { reason: 'new' }),
        buildWorld(scene, placed).findPlace(instance, { reason: 'new' }),
      );
    });
  });

  it('breaks ties evenly', () => {
    const { findPlace } = createPlacementWorld(['n1', 'n2', 'n3'].map((name) => buildHost(name)));
    const places = Array.from({ length: 900 }, (_, index) =>
      findPlace(buildInstance(`i${index}`), { reason: 'new' }),
    );
    const shares = [...Map.groupBy(places, ({ message }) => message).values()];
    assert.deepEqual(
      shares.map(({ length }) => Math.round(length / 100)),
      [3, 3, 3],
    );
  });

  it('orders instances by priority within a namespace, and by age between namespaces', () => {
    const waiting = (
      [
        ['a', 'low', 0],
        ['b', 'only', 9],
        ['a', 'high', 1],
        ['a', 'late', undefined],
      ] as const
    ).map(([namespace, name, priority], index) =>
      buildInstance(name, {
        namespace,
        creationTimestamp: `${2020 + index}`,
        spec: { placement: { priority } },
      }),
    );
    assert.deepEqual(sortPendingInstances(waiting.toReversed()).map(keyOf), [
      'a/high',
      'b/only',
      'a/low',
      'a/late',
    ]);
  });
});
