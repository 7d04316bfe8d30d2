import assert from 'node:assert/strict';
import type {
  CephClusterStatus,
  CephClusterStatusReport,
} from '../../../../src/api/generated/ceph-cluster.ts';
import type { Member, MemberStatusCeph } from '../../../../src/api/generated/member.ts';
import { forceRemovalAnnotation, inUseFinalizer } from '../../../../src/api/names.ts';
import { listCephDisksAndMonitorsOn } from '../../../../src/api/storage/ceph.ts';
import type { CephDeps } from '../../../../src/reconcilers/ceph/ceph-view.ts';
import { diskFinalizerStep, diskReadyStep } from '../../../../src/reconcilers/ceph/disk.ts';
import {
  healthyConditionStep,
  readyConditionStep,
  redundantConditionStep,
} from '../../../../src/reconcilers/ceph/health.ts';
import {
  teardownStep,
  createCephKeysStep,
  listDeletionBlockers,
} from '../../../../src/reconcilers/ceph/lifecycle.ts';
import { chooseMonitorsStep } from '../../../../src/reconcilers/ceph/monitors.ts';
import { rollingRestartStep } from '../../../../src/reconcilers/ceph/restarts.ts';
import {
  buildCeph,
  buildCephDisk,
  buildCondition,
  buildMember,
  runStep,
} from '../../../support/build-objects.ts';

const nowMs = Date.parse('2026-01-01T12:00:00Z');
const deletionTimestamp = '2026-01-01T11:59:00Z';

/** `a-` is offline, and `a!` is being removed. */
function member(word: string, ceph: MemberStatusCeph = {}): Member {
  const name = word.replace(/[-!]+$/, '');
  const conditions = [buildCondition('Online', { status: word.includes('-') ? 'False' : 'True' })];
  const status = { conditions, ceph: { address: `ip-${name}`, version: '18', ...ceph } };
  return buildMember(name, { status, ...(word.includes('!') ? { deletionTimestamp } : {}) });
}

function depsOf(differences: Partial<CephDeps>): CephDeps {
  return {
    getCluster: () => undefined,
    listDisks: () => [],
    listMembers: () => [],
    listPools: () => [],
    now: () => nowMs,
    ...differences,
  };
}

const split = (words: string): string[] => words.split(' ').filter((word) => word !== '');

describe('reconcilers/ceph: monitors', () => {
  const cases: readonly (readonly [
    what: string,
    members: string,
    seats: string,
    quorum: string | undefined,
    want: string,
  ])[] = [
    ['begin with one', 'b a c', '', undefined, 'a'],
    ['wait for the first to answer', 'a b c', 'a', undefined, 'a'],
    ['begin elsewhere when that is gone', 'b', 'a', undefined, 'b'],
    ['grow by one', 'a b c', 'a', 'a', 'a b'],
    ['do not grow while one is out', 'a b c', 'a b', 'a', 'a b'],
    ['are three at most', 'a b c d', 'a b c', 'a b c', 'a b c'],
    ['wait for one that reboots', 'a b c- d', 'a b c', 'a b', 'a b c'],
    ['give up one that is away for long', 'a b c- d', 'a b c*', 'a b', 'a b'],
    ['keep it where nobody could follow it', 'a b c-', 'a b c*', 'a b', 'a b c'],
    ['let a member leave', 'a b c!', 'a b c', 'a b c', 'a b'],
    ['keep one without which there is no quorum', 'a b- c!', 'a b c', 'a c', 'a b c'],
    ['get a successor for the only one first', 'a! b', 'a', 'a', 'a b'],
    ['keep the only one', 'a!', 'a', 'a', 'a'],
    ['have names that Ceph takes', '1.x', '', undefined, 'm1-x'],
  ];
  for (const [what, all, seated, quorum, want] of cases)
    it(what, async () => {
      const seats = split(seated).map((word) => ({
        name: word.slice(0, 1),
        member: word.slice(0, 1),
        address: `ip-${word.slice(0, 1)}`,
        ...(word.endsWith('*') ? { outSince: '2026-01-01T11:00:00Z' } : {}),
      }));
      const report =
        quorum === undefined
          ? undefined
          : { by: 'a', monitors: seats.map(({ name }) => name), quorum: split(quorum) };
      const draft = buildCeph({ status: { keeper: 'a', monitors: seats, report } });
      await runStep(
        chooseMonitorsStep,
        draft,
        depsOf({ listMembers: () => split(all).map((word) => member(word)) }),
      );
      assert.deepEqual(
        draft.status.monitors?.map(({ name }) => name),
        split(want),
      );
    });

  const seat = { name: 'a', member: 'a', address: 'ip-a' };

  it('get another administering member if the current one gets no response', async () => {
    const seats = [seat, { name: 'b', member: 'b', address: 'ip-b' }];
    const draft = buildCeph({
      status: { founded: true, keeper: 'a', monitors: seats, report: { by: 'a', problem: 'silence' } },
    });
    for (const _pass of [1, 2])
      await runStep(chooseMonitorsStep, draft, depsOf({ listMembers: () => [member('a'), member('b')] }));
    assert.equal(draft.status.keeper, 'b');
  });

  it('are never bootstrapped a second time', async () => {
    const draft = buildCeph({ status: { founded: true, keeper: 'a', monitors: [seat] } });
    await runStep(chooseMonitorsStep, draft, depsOf({ listMembers: () => [member('b')] }));
    assert.deepEqual([draft.status.monitors, draft.status.keeper], [[seat], undefined]);
  });

  it('are not added until Ceph has dropped the last removed monitor, and its member has deleted its data', async () => {
    for (const [counted, ceph] of [
      [['a', 'b'], {}],
      [['a'], { monitor: 'b' }],
    ] as const) {
      const draft = buildCeph({
        status: { keeper: 'a', monitors: [seat], report: { by: 'a', monitors: [...counted], quorum: ['a'] } },
      });
      await runStep(
        chooseMonitorsStep,
        draft,
        depsOf({ listMembers: () => [member('a'), member('b', ceph)] }),
      );
      assert.deepEqual(draft.status.monitors, [seat]);
      assert.deepEqual(listCephDisksAndMonitorsOn('b', draft, []), counted.length === 2 ? ['monitor b'] : []);
    }
  });
});

describe('reconcilers/ceph: restarts', () => {
  const cases = [
    ['monitors come first', 'osd.0:Outdated mds.a:Outdated', 'mon.b:Outdated', undefined, '18', 'mon.b'],
    ['a turn is not taken away', 'osd.0:Outdated', 'mon.b:Outdated', 'osd.0', '18', 'osd.0'],
    ['none while one starts', 'osd.0:Starting', 'osd.1:Outdated', 'osd.0', '18', undefined],
    ['none after a failure', 'mgr.a:Failed', 'mgr.b:Outdated', undefined, '18', undefined],
    ['none until all have the packages', 'osd.0:Outdated', 'mon.b:Running', undefined, '16', undefined],
  ] as const;
  const daemonsOf = (words: string) =>
    split(words).map((word) => ({ name: word.split(':')[0] ?? '', state: word.split(':')[1] as 'Running' })); // the table has only states
  for (const [what, ofA, ofB, restart, version, want] of cases)
    it(what, async () => {
      const draft = buildCeph({ status: { restart } });
      const all = [
        member('a', { daemons: daemonsOf(ofA) }),
        member('b', { daemons: daemonsOf(ofB), version }),
      ];
      await runStep(rollingRestartStep, draft, depsOf({ listMembers: () => all }));
      assert.equal(draft.status.restart, want);
    });

  it('restarts no daemon while a host is being updated', async () => {
    const draft = buildCeph({ status: { restart: 'osd.0' } });
    const all = [
      member('a', { daemons: daemonsOf('osd.0:Outdated') }),
      buildMember('b', { spec: { update: 'now' } }),
    ];
    await runStep(rollingRestartStep, draft, depsOf({ listMembers: () => all }));
    assert.equal(draft.status.restart, undefined);
  });
});

const osds = ['a1', 'b1', 'c1'].map((uid, id) => ({ uid, id, state: 'Up' as const }));
const whole: CephClusterStatusReport = {
  by: 'a',
  monitors: ['a', 'b', 'c'],
  quorum: ['a', 'b', 'c'],
  copies: 3,
  failureDomain: 'Member',
  data: 'Clean',
  fileSystem: true,
  osds,
};
const statusOf = (report: Partial<CephClusterStatusReport>): CephClusterStatus => ({
  founded: true,
  keeper: 'a',
  report: { ...whole, ...report },
});
const listDisks = () => osds.map(({ uid }) => buildCephDisk(uid));

describe('reconcilers/ceph: conditions', () => {
  const cases: readonly (readonly [CephClusterStatus, ready: RegExp, healthy: RegExp, redundant?: RegExp])[] =
    [
      [statusOf({}), /^settled: monitors: 3, disks: 3/, /^settled$/, /^settled: 3 copies/],
      [{ ...statusOf({}), restart: 'osd.1' }, /^settled/, /osd.1 is being started/],
      [{}, /waiting for its first monitor/, /NoAnswer/],
      [{ founded: true }, /no member with a monitor is online/, /NoAnswer/],
      [statusOf({ by: 'b' }), /waiting for a report from a/, /NoAnswer/],
      [statusOf({ problem: 'silence' }), /blocked: NoAnswer: silence/, /silence/],
      [statusOf({ osds: [] }), /NoDisks/, /^settled$/],
      [statusOf({ data: 'Inactive' }), /Inactive/, /Moving/],
      [statusOf({ fileSystem: false, warnings: ['mds is down'] }), /NoFileSystem/, /Warning: mds is down/],
      [
        statusOf({ osds: [...osds, { id: 7, uid: 'x', state: 'Down' }] }),
        /^settled/,
        /osd.7 is down; osd.7 has no CephDisk/,
      ],
      [statusOf({ copies: 2 }), /^settled/, /^settled$/, /keeps 2 of the 3/],
      [statusOf({ failureDomain: 'Disk' }), /^settled/, /^settled$/, /may be on one member/],
      [statusOf({ monitors: ['a'] }), /^settled/, /^settled$/, /has 1 of 3 monitors/],
    ];
  for (const [index, [status, ...wants]] of cases.entries())
    it(`${index}: ${wants.map((want) => want?.source).join(', ')}`, async () => {
      const draft = buildCeph({ spec: { fileSystem: true }, status });
      for (const [at, step] of [readyConditionStep, healthyConditionStep, redundantConditionStep].entries())
        assert.match(await runStep(step, draft, depsOf({ listDisks })), wants[at] ?? /./);
    });

  it('includes the problems that members report', async () => {
    const all = [
      member('a', { message: 'no key', daemons: [{ name: 'mgr.a', state: 'Failed', message: 'boom' }] }),
    ];
    const said = await runStep(
      healthyConditionStep,
      buildCeph({ status: statusOf({}) }),
      depsOf({ listDisks, listMembers: () => all }),
    );
    assert.match(said, /a: no key; mgr.a on a has failed: boom/);
  });
});

describe('reconcilers/ceph: a disk', () => {
  const gone = statusOf({ osds: osds.slice(1) });
  const part = (state: 'Failed' | 'Released'): MemberStatusCeph => ({
    disks: [{ uid: 'a1', state, ...(state === 'Failed' ? { message: 'it is dead' } : {}) }],
  });
  const deps = (status: CephClusterStatus | undefined, holder: Member | undefined) =>
    depsOf({
      getCluster: () => status && buildCeph({ status }),
      listDisks: () => listDisks().slice(1),
      listMembers: () => (holder === undefined ? [] : [holder]),
    });

  for (const [status, holder, want] of [
    [statusOf({}), member('a'), /^settled/],
    [undefined, member('a'), /NoCeph/],
    [gone, undefined, /NoMember/],
    [gone, member('a-'), /MemberOffline/],
    [gone, member('a', part('Failed')), /Failed: it is dead/],
    [{}, member('a'), /NoAnswer/],
    [gone, member('a'), /Preparing/],
    [statusOf({ osds: [{ id: 0, uid: 'a1', state: 'Down' }] }), member('a'), /Down/],
  ] as const)
    it(`reports a status that matches ${want.source}`, async () => {
      assert.match(await runStep(diskReadyStep, buildCephDisk('a1'), deps(status, holder)), want);
    });

  for (const [what, status, holder, isForced, want] of [
    [
      'stays while Ceph has it',
      statusOf({}),
      member('a', part('Released')),
      false,
      /3 copies on different members/,
    ],
    ['stays, also by force, until the keeper has purged it', statusOf({}), undefined, true, /Draining/],
    ['stays while nobody knows', statusOf({ problem: 'silence' }), undefined, false, /NoAnswer/],
    ['stays until its member has emptied it', gone, member('a-'), false, /waiting for a to wipe it/],
    ['goes then', gone, member('a', part('Released')), false, undefined],
    ['goes with a member that is lost', gone, member('a-!'), false, undefined],
    [
      'goes by force where Ceph is lost',
      statusOf({ problem: 'silence' }),
      member('a', part('Failed')),
      true,
      undefined,
    ],
    ['goes with all of Ceph', { ...statusOf({}), ending: true }, member('a'), false, undefined],
  ] as const)
    it(`that is deleted ${what}`, async () => {
      const annotations = isForced ? { [forceRemovalAnnotation]: 'true' } : {};
      const draft = buildCephDisk('a1', {
        deletionTimestamp,
        annotations,
        finalizers: [inUseFinalizer],
        status: { osd: 0 },
      });
      await runStep(diskFinalizerStep, draft, deps(status, holder));
      assert.equal(draft.metadata.finalizers?.length, want === undefined ? 0 : 1);
      assert.match(await runStep(diskReadyStep, draft, deps(status, holder)), want ?? /it is gone/);
    });
});

describe('reconcilers/ceph: teardown of the Ceph cluster', () => {
  const deleted = buildCephDisk('a1', { deletionTimestamp });
  for (const [what, pools, disks, want] of [
    ['waits for a pool', ['remote'], [deleted], undefined],
    ['waits for a disk', [], [deleted, buildCephDisk('b1')], undefined],
    ['comes without either', [], [deleted], true],
  ] as const)
    it(what, async () => {
      const draft = buildCeph({ deletionTimestamp, status: { founded: true } });
      const use = listDeletionBlockers(
        depsOf({ getCluster: () => draft, listPools: () => pools, listDisks: () => disks }),
      );
      const resets: string[] = [];
      await runStep(teardownStep, draft, {
        ...use,
        resetPools: () => Promise.resolve(void resets.push('pools')),
      });
      assert.deepEqual(resets, want ? ['pools'] : []);
      const secret = { isThere: true };
      const set = (isThere: boolean) => () => Promise.resolve(void (secret.isThere = isThere));
      await runStep(createCephKeysStep, draft, { makeKeys: set(true), deleteKeys: set(false) });
      assert.deepEqual(
        [draft.status.ending, secret.isThere, use.listHolders(draft).length],
        [want, !want, want ? 0 : 1],
      );
    });
});
