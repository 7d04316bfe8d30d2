import assert from 'node:assert/strict';
import fc from 'fast-check';
import { rebalancingSettings } from '../../../../src/api/defaults.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { PlacementGroupSpec } from '../../../../src/api/generated/placement-group.ts';
import { repairRequestAnnotation } from '../../../../src/api/placement/group-repair.ts';
import { PassReservations } from '../../../../src/reconcilers/maintenance/plan.ts';
import { planRebalance } from '../../../../src/reconcilers/maintenance/rebalance.ts';
import { findGroupViolation } from '../../../../src/reconcilers/placementgroup/find-violation.ts';
import { planGroupRepair } from '../../../../src/reconcilers/placementgroup/plan-repair.ts';
import { groupSatisfiedStep } from '../../../../src/reconcilers/placementgroup/satisfied.ts';
import { buildCondition, buildMember, runStep } from '../../../support/build-objects.ts';
import {
  buildBudget,
  buildMaintenanceDeps,
  buildRunning,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';
import { buildGroup } from '../../../support/controllers/placement-world.ts';

const domains = { a: 'left', b: 'left', c: 'right' };
const members = Object.entries(domains).map(([name, failureDomain]) =>
  buildMember(name, { spec: { failureDomain } }),
);
const spread = { policy: 'spread', rigor: 'strict' } as const;
const compact = { policy: 'compact', rigor: 'strict' } as const;

/** One instance for each letter, on that member. A capital letter is pinned. */
function build(places: string, status: Record<number, object> = {}) {
  return places.split('').map((letter, index) => {
    const member = letter.toLowerCase();
    const placement = { placementGroup: 'db', ...(member === letter ? {} : { member }) };
    return buildRunning(`db-${index}`, { spec: { placement }, status: { member, ...status[index] } });
  });
}

function describeRepair(
  spec: PlacementGroupSpec,
  instances: readonly Instance[],
  others = {},
  hosts = members,
) {
  const repair = planGroupRepair(buildGroup('db', spec), buildMaintenanceDeps(hosts, instances, others));
  const moves = repair?.entries.map(({ instance, stage, to }) => `${instance.metadata.name}>${to} ${stage}`);
  return repair && [repair.state, ...(moves ?? []), repair.obstacle ?? repair.message].join('; ');
}

describe('reconcilers/placementgroup: the repair of a group', () => {
  const failed = { lastMove: { result: 'Failed', endedAt: '2026-01-01T11:58:00Z', message: 'no space' } };
  const cases = [
    ['a group that keeps its policy', spread, build('abc'), undefined],
    ['a permissive group', { ...spread, rigor: 'permissive' }, build('aaa'), undefined],
    [
      'one move at a time',
      spread,
      build('aaa'),
      /^moving; db-2>b due; db-1>c waiting; db-2 moves to b next$/,
    ],
    ['a stopped instance first', spread, build('aa', { 0: { state: 'Stopped' } }), /^moving; db-0>b due;/],
    ['around a pinned instance', spread, build('aA'), /^moving; db-0>b due;/],
    ['two pinned instances', spread, build('AA'), /^impossible; db-1 cannot move: spec.placement.member/],
    ['too few members', spread, build('aaab'), /^moving; db-2>c due; db-1 cannot move: every member has/],
    ['by failure domain', { ...spread, scope: 'failureDomain' }, build('ab'), /^moving; db-1>c due;/],
    ['together in a domain', { ...compact, scope: 'failureDomain' }, build('ab'), undefined],
    ['to the fullest member', compact, build('abb'), /^moving; db-0>b due;/],
    ['to a pinned instance', compact, build('Abb'), /^moving; db-2>a due; db-1>a waiting;/],
    ['no move that gains nothing', compact, build('ABc'), /^impossible; db-1 cannot move/],
    [
      'not to an instance that is down',
      compact,
      build('abb', { 0: { conditions: [] } }),
      /^impossible.*Ready/,
    ],
    ['after an edit', spread, build('aa', { 0: { observedGeneration: 0 } }), /^waiting; db-0 has a change/],
    [
      'not after a move that left an instance down',
      compact,
      build('aab', { 0: { conditions: [], lastMove: { reason: 'Rebalance', to: 'a' } } }),
      /^waiting; db-0 has not become Ready/,
    ],
    ['after a move', spread, build('aaa', { 0: { move: { to: 'c' } } }), /^moving; db-0 is moving to c$/],
    ['after a return', spread, build('aa', { 0: { evacuation: { from: 'c' } } }), /^moving; db-0 has yet to/],
    ['not right after a failure', spread, build('Aa', { 1: failed }), /^impossible; db-1 .*: no space$/],
  ] as const;
  for (const [title, spec, instances, wanted] of cases)
    it(`plans: ${title}`, () => {
      if (wanted === undefined) assert.equal(describeRepair(spec, instances), undefined);
      else assert.match(describeRepair(spec, instances) ?? '', wanted);
    });

  it('waits for a disruption budget and for an evacuation, and names a lack of room', () => {
    const budgetsIn = () => [buildBudget({ maxUnavailable: 0 })];
    assert.equal(
      describeRepair(spread, build('aa'), { budgetsIn }),
      'waiting; db-1>b waiting; db-1 waits for disruption budget few',
    );
    const evacuated = [buildMember('a', { spec: { evacuated: true } }), buildMember('b')];
    assert.equal(describeRepair(spread, build('aa'), {}, evacuated), 'moving; db-0 has yet to leave a');
    const unreachable = [buildMember('a', { status: { state: 'Unreachable' } }), buildMember('b')];
    assert.equal(
      describeRepair(compact, build('aab'), {}, unreachable),
      'impossible; db-0 is on a, which is Unreachable',
    );
    assert.equal(describeRepair(spread, build('aa'), nowhere), 'impossible; db-1 cannot move: no room');
  });

  it('moves no instance twice, and ends with the policy kept wherever it can be', () => {
    const letters = fc.array(fc.constantFrom('a', 'b', 'c', 'A', 'B'), { maxLength: 6 });
    fc.assert(
      fc.property(letters, fc.constantFrom(spread, compact), (start, spec) => {
        const places = [...start];
        const moved = new Set<number>();
        for (;;) {
          const instances = build(places.join(''));
          const repair = planGroupRepair(buildGroup('db', spec), buildMaintenanceDeps(members, instances));
          const due = repair?.entries.find(({ stage }) => stage === 'due');
          if (due === undefined) break;
          const index = instances.indexOf(due.instance);
          assert.ok(!moved.has(index));
          moved.add(index);
          places[index] = due.to;
        }
        const pins = start.filter((letter) => letter < 'a');
        const isPossible =
          spec === spread ? start.length <= 3 && new Set(pins).size === pins.length : new Set(pins).size <= 1;
        const violation = findGroupViolation(spec, build(places.join('')), () => undefined);
        assert.equal(violation === undefined, isPossible);
      }),
    );
  });

  it('is counted by the rebalancing that follows it', () => {
    const instances = build('aa').map((one) => ({ ...one, spec: { ...one.spec, resources: { cpus: 4 } } }));
    const deps = buildMaintenanceDeps(members.slice(0, 2), instances);
    assert.equal(planRebalance(deps).length, 1);
    const round = new PassReservations(deps);
    planGroupRepair(buildGroup('db', spread), deps, round);
    assert.deepEqual(planRebalance(deps, round), []);
  });
});

describe('reconcilers/placementgroup/satisfied', () => {
  const violated = { conditions: [buildCondition('Satisfied', { status: 'False' })] };
  const judge = async (spec: PlacementGroupSpec, places: string, { request = '', others = {} } = {}) => {
    const group = { ...buildGroup('db', spec), status: violated };
    group.metadata.annotations = { [repairRequestAnnotation]: request };
    const maintenance = buildMaintenanceDeps(members, build(places), others);
    return runStep(groupSatisfiedStep, group, { maintenance });
  };

  it('names the instances that break the policy, which a permissive group may', async () => {
    assert.match(await judge(spread, 'ab'), /^settled: its/);
    assert.match(
      await judge(spread, 'aab'),
      /^blocked: Violated: instances share a member: member a has db-0, db-1;/,
    );
    assert.match(
      await judge(compact, 'abb'),
      /^blocked: Violated: .*member b has db-1, db-2; member a has db-0;/,
    );
    assert.match(
      await judge({ ...spread, rigor: 'permissive' }, 'aa'),
      /^settled: Permissive: .*member a has/,
    );
  });

  it('reports a repair only if the group, the cluster or a request for this violation asks for one', async () => {
    const rebalancing = () => rebalancingSettings({ enabled: true });
    const request = violated.conditions[0].lastTransitionTime;
    assert.match(await judge({ ...spread, autoRepair: true }, 'aa'), /^waiting: Progressing/);
    assert.match(await judge({ ...spread, autoRepair: true }, 'AA'), /^waiting: CannotRepair/);
    assert.match(await judge(spread, 'aa', { others: { rebalancing } }), /^waiting: Progressing/);
    assert.match(
      await judge({ ...spread, autoRepair: false }, 'aa', { others: { rebalancing } }),
      /^blocked: Violated/,
    );
    assert.match(await judge(spread, 'aa', { request }), /^waiting: Progressing/);
    assert.match(await judge(spread, 'aa', { request: '1960-01-01T00:00:00Z' }), /^blocked: Violated/);
  });
});
