import assert from 'node:assert/strict';
import { forceRemovalAnnotation } from '../../../../src/api/names.ts';
import {
  chooseReplicationLayout,
  listLeavingOsds,
  planPoolDefaults,
  planNoout,
  planPools,
  planCrushRule,
  planScrubs,
  planCephCommands,
  type ReplicationLayout,
  type CephCommandArgs,
} from '../../../../src/hostagent/ceph/plan.ts';
import {
  isSafeToRestartDaemon,
  summarizeCephState,
  type CephState,
} from '../../../../src/hostagent/ceph/read-report.ts';
import { buildCeph, buildCephDisk } from '../../../support/build-objects.ts';

const deletionTimestamp = '2026-01-01T00:00:00Z';
const layoutOf = (text: string): ReplicationLayout => ({
  copies: Number(text[0]),
  failureDomain: text.endsWith('Disk') ? 'Disk' : 'Member',
});
const spell = (orders: readonly CephCommandArgs[]): string[] => orders.map((order) => order.join(' '));

/** `a1-` is down. */
function stateOf(disks: string, differences: Partial<CephState> = {}): CephState {
  const osds = disks
    .split(' ')
    .map((word, osd) => ({ osd, uuid: word.slice(0, 2), up: word.endsWith('-') ? 0 : 1, in: 1, up_from: 5 }));
  return {
    health: { checks: {} },
    monmap: { mons: ['a', 'b', 'c'].map((name, rank) => ({ name, rank })) },
    quorum: [0, 1, 2],
    osdmap: { osds, pools: [] },
    crushmap: { rules: [{ rule_id: 0, rule_name: 'replicated_rule' }] },
    fsmap: { filesystems: [] },
    num_pg_by_state: [{ state: 'active+clean+scrubbing', num: 9 }],
    pool_sum: { stat_sum: { num_objects_degraded: 0, num_objects_misplaced: 0 } },
    ...differences,
  };
}

describe('hostagent/ceph: the actions planned by the member that manages Ceph', () => {
  for (const [disks, before, wanted, want] of [
    ['a1-', undefined, 3, undefined],
    ['a1', undefined, 3, '1 Disk'],
    ['a1 a2 a3 a4', '1 Disk', 3, '3 Disk'],
    ['a1 b1', '1 Disk', 3, '2 Member'],
    ['a1 a2 a3 b1', '3 Disk', 3, '3 Disk'],
    ['a1 a2 b1', '2 Member', 3, '2 Member'],
    ['a1 b1 c1', '3 Disk', 3, '3 Member'],
    ['a1 b1- c1-', '3 Member', 3, '3 Member'],
    ['a1 b1 c1', '3 Member', 2, '2 Member'],
  ] as const)
    it(`chooses the replica layout ${want ?? 'nothing'} for the disks ${disks}, previously ${before ?? 'nothing'}`, () => {
      const cluster = buildCeph({
        spec: { copies: wanted },
        status: { report: before && { by: 'a', ...layoutOf(before) } },
      });
      const objects = disks.split(' ').map((word) => buildCephDisk(word.slice(0, 2)));
      assert.deepEqual(chooseReplicationLayout(cluster, objects, stateOf(disks)), want && layoutOf(want));
    });

  it('updates the pools too, except settings that a user has changed', () => {
    const pools = [
      ['ours', 3, 0, 1],
      ['two', 2, 7, 1],
      ['coded', 3, 0, 3],
    ] as const;
    const state = stateOf('a1', {
      osdmap: {
        osds: [],
        pools: pools.map(([name, size, rule, type]) => ({ pool_name: name, size, crush_rule: rule, type })),
      },
    });
    const layout = layoutOf('1 Disk');
    assert.deepEqual(spell([...planCrushRule(layout, state), ...planPools(layout, state)]), [
      'osd crush rule create-replicated muster_by_disk default osd',
      'osd pool set ours crush_rule muster_by_disk',
      'osd pool set ours size 1 --yes-i-really-mean-it',
    ]);
    assert.match(
      spell(planPoolDefaults(layoutOf('2 Member'), state)).join(),
      /crush_rule 0,.*default_size 2$/,
    );
  });

  const seated = (names: string) =>
    buildCeph({
      status: { monitors: names.split(' ').map((name) => ({ name, member: name, address: '' })) },
    });

  it('removes one monitor at a time, and none that the quorum needs', () => {
    assert.deepEqual(spell(planCephCommands(seated('a'), [], stateOf('a1'))), ['mon remove b']);
    assert.deepEqual(planCephCommands(seated('a c'), [], stateOf('a1', { quorum: [0, 1] })), []);
  });

  it('drains the OSDs of deleted disks, and ignores unknown OSDs', () => {
    const disks = [buildCephDisk('a1', { deletionTimestamp }), buildCephDisk('b1')];
    const state = stateOf('a1 b1 c1');
    assert.deepEqual(spell(planCephCommands(seated('a b c'), disks, state)), [
      'osd crush reweight osd.0 0',
      'osd out osd.0',
    ]);
    const forced = buildCephDisk('b1', {
      deletionTimestamp,
      annotations: { [forceRemovalAnnotation]: 'true' },
    });
    assert.deepEqual(
      listLeavingOsds([...disks, forced], state.osdmap).map(({ mayHoldData }) => mayHoldData),
      [true, false],
    );
  });

  it('leaves the data on a deleted disk as long as no other could take it', () => {
    const cluster = seated('a b c');
    const osds = ['a1', 'b1'].map((uid, id) => ({ id, uid, state: 'Up' as const }));
    const keeping = (copies: number) => ({
      ...cluster,
      status: { ...cluster.status, report: { by: 'a', osds, ...layoutOf(`${copies} Member`) } },
    });
    const disks = [buildCephDisk('a1', { deletionTimestamp }), buildCephDisk('b1')];
    assert.deepEqual(planCephCommands(keeping(2), disks, stateOf('a1 b1')), []);
    assert.equal(planCephCommands(keeping(1), disks, stateOf('a1 b1')).length, 2);
  });

  it('scrubs a damaged placement group again once it has all its replicas', () => {
    const detail = [
      'pg 4.0 is active+clean+inconsistent, acting [0,3,2]',
      'pg 4.1a is active+undersized+inconsistent, acting [0,2]',
    ];
    const checks = {
      PG_DAMAGED: { summary: { message: '' }, detail: detail.map((message) => ({ message })) },
    };
    assert.deepEqual(spell(planScrubs(stateOf('a1', { health: { checks } }))), ['pg deep-scrub 4.0']);
  });

  it('ends an upgrade when Ceph asks for it', () => {
    const message = 'all OSDs are running reef or later but require_osd_release < reef';
    const state = stateOf('a1', { health: { checks: { OSD_UPGRADE_FINISHED: { summary: { message } } } } });
    assert.deepEqual(spell(planCephCommands(seated('a b c'), [], state)), ['osd require-osd-release reef']);
  });

  for (const [what, state, want] of [
    ['nothing', stateOf('a1'), [true, 'Clean']],
    ['an OSD', stateOf('a1 b1-'), [false, 'Clean']],
    ['a monitor', stateOf('a1', { quorum: [0, 1] }), [false, 'Clean']],
    [
      'a copy',
      stateOf('a1', { num_pg_by_state: [{ state: 'active+undersized', num: 1 }] }),
      [false, 'Moving'],
    ],
    [
      'every copy',
      stateOf('a1', { num_pg_by_state: [{ state: 'stale+active+clean', num: 1 }] }),
      [false, 'Inactive'],
    ],
    [
      'a group that is being split',
      stateOf('a1', { num_pg_by_state: [{ state: 'peering', num: 1 }] }),
      [false, 'Moving'],
    ],
    [
      'a group that is stuck',
      stateOf('a1', {
        num_pg_by_state: [{ state: 'peering', num: 1 }],
        health: { checks: { PG_AVAILABILITY: { summary: { message: 'Reduced data availability' } } } },
      }),
      [false, 'Inactive'],
    ],
  ] as const)
    it(`decides whether Ceph is idle when ${what} is missing`, () => {
      assert.deepEqual([isSafeToRestartDaemon(state), summarizeCephState(state).data], want);
    });
});

describe('hostagent/ceph: the noout flag', () => {
  for (const [what, awaitsMembers, isOwned, flags, orders, owns] of [
    ['is claimed before it is set', true, false, '', [], true],
    ['is set while a member is late', true, true, 'sortbitwise', ['osd set noout'], true],
    ['is unset before it is given up', false, true, 'noout,sortbitwise', ['osd unset noout'], true],
    ['is given up afterwards', false, true, '', [], undefined],
    ['is not taken over from an operator', true, false, 'noout', [], undefined],
    ['is not unset for an operator', false, false, 'noout', [], undefined],
  ] as const)
    it(what, () => {
      const cluster = buildCeph({ status: { awaitsMembers, report: { by: 'a', ownsNoout: isOwned } } });
      const plan = planNoout(cluster, stateOf('a1', { osdmap: { osds: [], pools: [], flags } }));
      assert.deepEqual([spell(plan.orders), plan.ownsNoout], [orders, owns]);
    });
});
