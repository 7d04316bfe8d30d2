import assert from 'node:assert/strict';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import type { InstanceStandby, InstanceStatus } from '../../../../src/api/generated/instance.ts';
import { planStandby } from '../../../../src/reconcilers/healing/standby.ts';
import { findSurvivalProblem } from '../../../../src/reconcilers/healing/survival.ts';
import { describeStandby } from '../../../../src/reconcilers/recovery/describe-standby.ts';
import { planRecovery } from '../../../../src/reconcilers/recovery/plan-recovery.ts';
import { buildCondition, buildInstance } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';
import { buildRecoveryFacts } from '../../../support/controllers/recovery-facts.ts';

const nowMs = 1_000_000;
const stray = {
  id: 'i',
  namespace: 'default',
  name: 'web',
  state: 'Stopped',
  reason: 'PlacedElsewhere',
} as const;
const hosts = [
  buildHost('a'),
  buildHost('b'),
  buildHost('littered', { status: { strays: [stray] } }),
  buildHost('off', { status: { conditions: [buildCondition('Online', { status: 'False' })] } }),
];
const copied = (member: string, ageSeconds: number, former?: string): InstanceStatus => ({
  standby: {
    member,
    pool: 'local',
    former: former === undefined ? undefined : { member: former, pool: 'local' },
    copy: { serial: 4, at: formatTimestamp(nowMs - ageSeconds * 1_000) },
  },
});
const healed = { healed: { from: 'off', epoch: 1, at: '', disk: 'Standby' } } as const;

describe('reconcilers/healing/standby', () => {
  // Afterwards: the member, the copy that it has, the next one, the condition.
  const cases: readonly (readonly [
    string,
    Partial<InstanceStandby> | undefined,
    InstanceStatus,
    string,
    object?,
  ])[] = [
    ['begins on a member without a stray of it', {}, {}, 'b,,1,NoCopy'],
    ['waits for its disk', {}, { imageDigest: undefined }, ',,,NoCopy'],
    ['copies no shared disk', {}, { sharedPool: 'common' }, ',,,NoCopy'],
    ['rests between two copies', {}, copied('b', 29), 'b,4,,Fresh'],
    ['asks for the next one', {}, copied('b', 60), 'b,4,5,Fresh'],
    [
      'keeps the last one when the original is gone',
      {},
      { ...copied('b', 60), conditions: [buildCondition('Prepared', { reason: 'RootDiskGone' })] },
      'b,4,,Fresh',
    ],
    ['says when it is too old', { maxAgeSeconds: 90 }, copied('b', 91), 'b,4,5,TooOld'],
    ['waits for a member that is away', {}, copied('off', 420), 'off,4,,Unconfirmed'],
    ['takes another when that copy is too old', {}, copied('off', 421), 'b,4@off,5,TooOld'],
    ['keeps what it has while the named member cannot', { member: 'off' }, copied('b', 1), 'b,4,,Fresh'],
    ['takes another when it has moved to its copy', { member: 'a' }, copied('a', 1), 'b,,1,NoCopy'],
    [
      'changes nothing while its own member is away',
      { member: 'a' },
      { ...copied('b', 99), member: 'off' },
      'b,4,,Fresh',
    ],
    [
      'keeps the copy while another member makes its first',
      { member: 'b' },
      copied('littered', 1),
      'b,4@littered,5,Fresh',
    ],
    ['goes back to the member that still has it', { member: 'b' }, copied('littered', 1, 'b'), 'b,4,,Fresh'],
    ['keeps it when it has moved to the new member', {}, copied('a', 1, 'littered'), 'b,4@littered,5,Fresh'],
    ['forgets it when it has moved to the former one', {}, copied('b', 1, 'a'), 'b,,1,NoCopy'],
    ['forgets it with a member that is gone', {}, copied('b', 1, 'gone'), 'b,,1,NoCopy'],
    ['renews it after a rebuild', {}, { ...copied('b', 1), rebuilt: 'now' }, 'b,4,5,Superseded'],
    ['renews it after a restore', {}, { ...copied('b', 1), restored: { snapshot: 's' } }, 'b,4,5,Superseded'],
    [
      'is incomplete while a volume has a second user',
      {},
      copied('b', 1),
      'b,4,,Incomplete',
      { strandedVolumes: ['data'] },
    ],
    [
      'makes a last copy in a shutdown',
      {},
      { ...copied('b', 1), heldForShutdown: true },
      'b,4,5,Fresh',
      { shutdown: 'r' },
    ],
    [
      'makes that copy only after the stop',
      {},
      { ...copied('b', 1), heldForShutdown: true, pid: 7 },
      'b,4,,Fresh',
      { shutdown: 'r' },
    ],
    ['gives the copy up with the wish', undefined, copied('b', 1), ',,,'],
    ['but not while a healing needs it', undefined, { ...copied('a', 1), ...healed }, 'a,4,,'],
    [
      'goes on after the healing',
      {},
      { ...copied('a', 1), ...healed, conditions: [buildCondition('Prepared')] },
      'b,,1,NoCopy',
    ],
  ];
  it('treats a standby copy that lacks a shared-pool volume as incomplete and insufficient for mustSurvive', () => {
    const copy = { serial: 4, at: formatTimestamp(nowMs), capture: { missingVolumes: ['data'] } };
    const object = buildInstance('db', {
      spec: { standby: { everySeconds: 60 } },
      status: { member: 'a', standby: { member: 'b', pool: 'local', copy } },
    });
    assert.equal(describeStandby(object, { reason: 'Fresh' }, {}).reason, 'Incomplete');
    const fate = { name: 'default/db', action: 'Heal', disk: 'Standby', message: 'why' } as const;
    assert.equal(
      findSurvivalProblem({ object, instances: [object] }, { fates: new Map([[fate.name, fate]]) }),
      'why',
    );
  });

  it('spreads the next rounds of instances whose copies have the same age', () => {
    const { findPlace, members } = createPlacementWorld(hosts);
    const facts = { findPlace, nowMs, localPool: 'local', volumes: [], listMembers: () => hosts };
    const due = Array.from({ length: 100 }, (_none, index) => `uid-${index}`).filter((uid) => {
      const web = buildInstance('web', {
        spec: { standby: { everySeconds: 60 } },
        status: { member: 'a', epoch: 1, imageDigest: 'd', ...copied('b', 40) },
      });
      web.metadata.uid = uid;
      return planStandby(web, { ...facts, getMember: (one) => members.get(one) }).standby?.next !== undefined;
    });
    assert(due.length > 25 && due.length < 75, `${due.length}`);
  });

  for (const [name, desired, status, want, more] of cases) {
    it(name, () => {
      const { findPlace, members } = createPlacementWorld(hosts);
      const web = buildInstance('web', {
        spec: { standby: desired && { everySeconds: 60, ...desired } },
        status: { member: 'a', epoch: 1, imageDigest: 'd', ...status },
      });
      const facts = { findPlace, nowMs, localPool: 'local', volumes: [], listMembers: () => hosts, ...more };
      const getMember = (one: string) => members.get(one);
      const { standby, problem } = planStandby(web, { ...facts, getMember });
      const planned = { ...web, status: { ...web.status, standby } };
      const verdict = planRecovery(planned, buildRecoveryFacts({ getMember, nowMs })).standby;
      const said = verdict && describeStandby(planned, verdict, { ...more, problem });
      const copy = [standby?.copy?.serial, standby?.former?.member].filter(Boolean).join('@');
      assert.equal([standby?.member, copy, standby?.next?.serial, said?.reason].join(), want);
    });
  }
});
