import assert from 'node:assert/strict';
import fc from 'fast-check';
import { rebalancingSettings } from '../../../../src/api/defaults.ts';
import type { ClusterRebalancing } from '../../../../src/api/generated/cluster.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import {
  evaluateRebalanceDelay,
  planRebalance,
  type RebalanceDeps,
} from '../../../../src/reconcilers/maintenance/rebalance.ts';
import { buildMember, type Differences } from '../../../support/build-objects.ts';
import {
  buildBudget,
  buildMaintenanceDeps,
  buildRunning,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';
import { buildForward } from '../../../support/policy/cast.ts';

const members = ['a', 'b'].map((name) => buildMember(name));
const set = (settings: ClusterRebalancing) => ({ rebalancing: () => rebalancingSettings(settings) });
const live = { migration: { stateful: true } };
const movedAt = (hour: string) =>
  ({
    status: {
      lastMove: { to: 'a', reason: 'Rebalance', result: 'Moved', endedAt: `2026-01-01T${hour}:00:00Z` },
    },
  }) as const;

/** All on member a, where each CPU is five points of load. */
function build(sizes: readonly number[], { spec, status }: Differences<Instance> = {}): readonly Instance[] {
  return sizes.map((cpus, number) =>
    buildRunning(`web-${number}`, { spec: { ...spec, resources: { cpus } }, status }),
  );
}

describe('reconcilers/maintenance/rebalance', () => {
  const budgets = [buildBudget({ maxUnavailable: 1 })];
  const targets = [0, 1, 2, 3].map((number) => ({ instance: `web-${number}` }));
  const forward = {
    ...buildForward('default/www', { network: 'lan', listenAddress: '192.0.2.1', targets }),
    status: { targets: targets.map((target) => ({ ...target, address: '10.0.0.2', member: 'a' })) },
  };
  const cases: readonly (readonly [
    string,
    readonly Instance[],
    readonly number[],
    Partial<RebalanceDeps>?,
  ])[] = [
    ['below the threshold', build([1, 2]), []],
    ['the largest first, one a round', build([1, 3, 2, 2, 2]), [3]],
    ['more, until it is even enough', build([2, 2, 2, 2]), [2, 2], set({ maxMoves: 9 })],
    ['no move that only swaps loads', build([8]), [], set({ minimumGainPercent: 0 })],
    ['too little gain', build([1, 1, 1, 1]), [], set({ minimumGainPercent: 11 })],
    [
      'those that reserve nothing count a little',
      build([0, 0, 0]),
      [0],
      set({ thresholdPercent: 1, minimumGainPercent: 0 }),
    ],
    ['cooling down', build([3, 3], movedAt('07')), []],
    ['cooled down', build([3, 3], movedAt('06')), [3]],
    ['pinned', build([3, 3], { spec: { placement: { member: 'a' } } }), []],
    ['not to be moved', build([3, 3], { spec: { evacuation: 'stop' } }), []],
    [
      'a smaller one that has far less to copy',
      build([3, 2, 2]),
      [2],
      { copiedBytesOf: ({ spec }) => (spec.resources?.cpus === 3 ? 2 ** 40 : 0) },
    ],
    ['one that moves live', build([3, 3], { spec: live }), [3]],
    ['none that has to and cannot', build([3, 3], { spec: live, status: { sharedPool: 'ceph' } }), []],
    [
      'unless it may restart',
      build([3, 3], { spec: { ...live, evacuation: 'migrate' }, status: { sharedPool: 'ceph' } }),
      [3],
    ],
    [
      'one behind hundreds that are too small to gain',
      build([3, ...Array<number>(300).fill(0)]),
      [3],
      { copiedBytesOf: ({ spec }) => (spec.resources?.cpus === 3 ? 2 ** 40 : 0) },
    ],
    ['refused by placement', build([3, 3]), [], nowhere],
    ['within the budget', build([2, 2, 2, 2]), [2], { ...set({ maxMoves: 9 }), budgetsIn: () => budgets }],
    [
      'one target of a forward',
      build([2, 2, 2, 2]),
      [2],
      { ...set({ maxMoves: 9 }), forwardsIn: () => [forward] },
    ],
  ];
  for (const [name, instances, want, deps] of cases) {
    it(name, () => {
      const entries = planRebalance(buildMaintenanceDeps(members, instances, deps));
      assert.deepEqual(
        entries.map(({ instance }) => instance.spec.resources?.cpus),
        want,
      );
    });
  }

  it('converges, also without a cooldown', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(8), { maxLength: 10 }), (sizes) => {
        const eager = set({ thresholdPercent: 1, minimumGainPercent: 0 });
        const deps = buildMaintenanceDeps([...members, buildMember('c')], build(sizes), eager);
        for (let round = 0; round < 100; round += 1) {
          const [entry] = planRebalance(deps);
          if (entry === undefined) return true;
          entry.instance.status = { ...entry.instance.status, member: entry.to };
        }
        return false;
      }),
    );
  });

  it('waits for the hold time, which restarts after a break and after each round', () => {
    assert.deepEqual(evaluateRebalanceDelay(undefined, true, 5_000, 10), { isDue: false, sinceMs: 5_000 });
    assert.deepEqual(evaluateRebalanceDelay(5_000, true, 14_000, 10), { isDue: false, sinceMs: 5_000 });
    assert.deepEqual(evaluateRebalanceDelay(5_000, false, 15_000, 10), { isDue: false });
    assert.deepEqual(evaluateRebalanceDelay(5_000, true, 15_000, 10), { isDue: true });
  });

  it('skips a member with hundreds of instances that are too small to help', () => {
    const instances = [...build(Array<number>(300).fill(0)), ...build([3, 3], { status: { member: 'b' } })];
    const [entry] = planRebalance(buildMaintenanceDeps([...members, buildMember('c')], instances));
    assert.deepEqual([entry?.instance.status?.member, entry?.to], ['b', 'c']);
  });
});
