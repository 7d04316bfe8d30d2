import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import { findActiveMove } from '../../../../src/api/instance/claim.ts';
import type { MaintenanceDeps } from '../../../../src/reconcilers/maintenance/plan.ts';
import { planMember } from '../../../../src/reconcilers/maintenance/plan-member.ts';
import { planEvacuationCleanup } from '../../../../src/reconcilers/maintenance/return.ts';
import { buildCondition, buildMember, type Differences } from '../../../support/build-objects.ts';
import {
  buildBudget,
  buildMaintenanceDeps,
  buildRunning,
  describeEntries,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';
import { buildForward } from '../../../support/policy/cast.ts';

type Case<Want> = readonly [
  name: string,
  a: Differences<Member>,
  instance: Differences<Instance>,
  want: Want,
  deps?: Partial<MaintenanceDeps>,
];

const evacuated = { spec: { evacuated: true } };
const cordoned = { spec: { scheduling: 'manual' } } as const;
const noted = { from: 'a', epoch: 1 };
const held = { ...noted, hold: 'Stop' } as const;
const parked = { evacuation: held, state: 'Stopped', pid: undefined } as const;
const evicted = { from: 'a', evictedFrom: ['a'] };
const away = { member: 'b', epoch: 2, evacuation: { ...noted, attempts: 3 } };
const copying = { from: 'a', to: 'b', reason: 'Evacuation', phase: 'Copying' } as const;
const arrived = { ...away, move: { ...copying, phase: 'Starting' } } as const;
const requested = { ...copying, reason: 'Requested' } as const;
const killing = { spec: { evacuated: true, evacuation: { mode: 'force-stop' } } } as const;
const devices = { films: { type: 'disk', disk: { path: '/films', source: '/srv' } } } as const;

function plan(a: Differences<Member>, instances: readonly Instance[], deps: Partial<MaintenanceDeps> = {}) {
  const member = buildMember('a', a);
  return planMember(member, buildMaintenanceDeps([member, buildMember('b')], instances, deps));
}

describe('reconcilers/maintenance/plan-member', () => {
  const cases: readonly Case<string>[] = [
    ['a cordon moves nothing', cordoned, {}, ''],
    ['an eviction does', cordoned, { status: { evacuation: evicted } }, 'due Move b'],
    ['auto', evacuated, {}, 'due Move b'],
    [
      'auto, with a folder',
      evacuated,
      { spec: { devices } },
      'due Stop (its device films is local to the member)',
    ],
    ['migrate, with a folder', evacuated, { spec: { devices, evacuation: 'migrate' } }, 'due Move b cold'],
    [
      'force-stop',
      evacuated,
      { spec: { evacuation: 'force-stop' } },
      'due Kill (its evacuation mode is force-stop)',
    ],
    [
      "the member's mode wins",
      { spec: { evacuated: true, evacuation: { mode: 'auto' } } },
      { spec: { evacuation: 'stop' } },
      'due Move b',
    ],
    ['no place', evacuated, {}, 'due Stop (no room)', nowhere],
    ['shutting down', evacuated, { status: { evacuation: held } }, 'underWay Stop (no room)', nowhere],
    ['stopped', evacuated, { status: parked }, 'done Stop (no room)', nowhere],
    ['a place after all', evacuated, { status: parked }, 'due Move b'],
    [
      'three failures',
      evacuated,
      { status: { evacuation: { ...noted, attempts: 3 } } },
      'due Stop (3 moves failed: cancelled)',
    ],
    [
      'three failures on the way home',
      evacuated,
      { status: { evacuation: { from: 'c', epoch: 1, attempts: 3 } } },
      'due Move b',
    ],
    [
      'and three more',
      evacuated,
      { status: { evacuation: { from: 'c', epoch: 1, attempts: 6 } } },
      'due Stop (6 moves failed: cancelled)',
    ],
    ['offline', { ...evacuated, status: {} }, {}, 'waiting Stay (member a is offline)'],
    [
      'switched off afterwards',
      { ...evacuated, status: {} },
      { status: parked },
      'done Stay (member a is offline)',
    ],
    [
      'not yet started elsewhere',
      evacuated,
      { status: arrived },
      'underWay Move b (moving to b: starting it on the target)',
    ],
    ['cannot start elsewhere', evacuated, { status: { ...arrived, state: 'Error' } }, ''],
    [
      'another member after a failure',
      evacuated,
      { status: { lastMove: { to: 'b', reason: 'Evacuation', result: 'Failed', endedAt: '' } } },
      'due Move c',
      { listMembers: () => [buildMember('b'), buildMember('c')] },
    ],
    [
      'a move that waits for an offline member',
      evacuated,
      { status: { move: { to: 'c', reason: 'Requested', phase: 'Pending' } } },
      'due Move b',
    ],
    [
      'a move of its own',
      evacuated,
      { status: { move: requested } },
      'underWay Move b (moving to b: copying its disk)',
    ],
    ['a move of its own, once it is stopped', evacuated, { status: { ...parked, move: requested } }, ''],
    [
      'a move of its own, when all shall stop',
      killing,
      { status: { move: requested } },
      'due Kill (its evacuation mode is force-stop)',
    ],
    ['not yet started elsewhere, when all shall stop', killing, { status: arrived }, ''],
    ['away', evacuated, { status: away }, ''],
    ['restored', {}, { status: away }, 'due Move a'],
    ['restored, and stayed', {}, { status: parked }, 'underWay Start'],
    ['restored, but full', {}, { status: away }, 'done Stay (no room)', nowhere],
    ['restored, but offline', { status: {} }, { status: away }, 'done Stay (member a is offline)'],
    [
      'restored alone',
      { spec: { evacuation: { skipReturn: true } } },
      { status: away },
      'done Stay (the member was restored without its instances)',
    ],
  ];
  for (const [name, a, instance, want, deps] of cases) {
    it(name, () => assert.equal(describeEntries(plan(a, [buildRunning('web', instance)], deps)), want));
  }

  it('keeps the original member of an instance that is evacuated again', () => {
    const [entry] = plan(evacuated, [
      buildRunning('web', { status: { epoch: 2, evacuation: { ...held, from: 'c' } } }),
    ]);
    assert.deepEqual(entry?.change?.evacuation, { from: 'c', evictedFrom: undefined, epoch: 2, attempts: 1 });
  });

  it("starts moves for a namespace while another namespace's moves occupy all slots", () => {
    const slow = Array.from({ length: 8 }, (_, number) =>
      buildRunning(`slow-${number}`, { status: { move: copying } }),
    );
    const others = ['one', 'two'].map((name) => buildRunning(name, { namespace: 'other' }));
    assert.equal(describeEntries(plan(evacuated, [...slow, ...others]).slice(8)), 'due Move b; due Move b');
  });

  it('waits for no move of a deleted instance, which a finalizer may keep forever', () => {
    const deleted = buildRunning('web', {
      deletionTimestamp: '2026-01-01T00:00:00Z',
      status: { move: copying },
    });
    assert.equal(findActiveMove(deleted), undefined);
  });

  const many = Array.from({ length: 12 }, (_, number) => buildRunning(`web-${number}`));
  const moving = buildRunning('moving', { status: { move: copying } });
  const down = buildRunning('down', { status: { conditions: [] } });
  const off = buildRunning('off', { spec: { running: false }, status: { member: 'b' } });
  const claim = { action: 'Overwrite', holder: 'BackupRestore r', uid: 'r' } as const;
  const staging = buildRunning('staging', { status: { claim, conditions: [buildCondition('Serving')] } });
  const operation = { name: 'r', uid: 'r', action: 'Restart' } as const;
  const restarting = buildRunning('restarting', { status: { operation, conditions: [] } });
  for (const [name, spec, more, want] of [
    ['one that is being restarted stays if the budget is overdrawn', { maxUnavailable: 0 }, [restarting], 0],
    ['one that serves under a claim stays if the budget is overdrawn', { maxUnavailable: 0 }, [staging], 0],
    ['one that serves under a claim is charged once', { maxUnavailable: 2 }, [staging], 2],
    ['eight moves at a time', { minAvailable: 0 }, [moving], 7],
    ['maxUnavailable', { maxUnavailable: 2 }, [], 2],
    ['minAvailable, of those that should run', { minAvailable: 9 }, [off], 3],
    ['a move spends the budget', { maxUnavailable: 1 }, [moving], 0],
    ['one that is down goes all the same', { maxUnavailable: 0 }, [down], 1],
    ['a budget of others', { maxUnavailable: 0, selector: { matchLabels: { app: 'db' } } }, [], 8],
  ] as const) {
    it(name, () => {
      const budgets = [buildBudget(spec)];
      const entries = plan(evacuated, [...many, ...more], { budgetsIn: () => budgets });
      assert.equal(entries.filter(({ change }) => change !== undefined).length, want);
    });
  }
});

describe('reconcilers/maintenance/return: which evacuation state is cleared when a member is restored', () => {
  const bare = { evacuation: { from: 'a', evictedFrom: [] } };
  const conditions = [buildCondition('Running', { reason: 'Evacuated' })];
  const cases: readonly Case<object | undefined>[] = [
    ['nothing while it lasts', evacuated, { status: parked }, undefined],
    ['the hold', {}, { status: parked }, bare],
    ['not the note before its member has acted', {}, { status: { ...bare, conditions } }, undefined],
    ['then the note', {}, { status: bare }, { evacuation: undefined }],
    ['a move away', {}, { status: { evacuation: noted, move: copying } }, { move: undefined }],
    [
      'a move, when all shall stop',
      { spec: { evacuated: true, evacuation: { mode: 'stop' } } },
      { status: { evacuation: noted, move: copying } },
      { move: undefined },
    ],
    ['no move that was handed over', {}, { status: arrived }, undefined],
    ['an eviction with its cordon', {}, { status: { ...away, evacuation: evicted } }, bare],
    [
      'the note of one that was given another member',
      evacuated,
      { spec: { placement: { member: 'b' } }, status: away },
      { evacuation: undefined },
    ],
    [
      'the note of one whose home is gone',
      {},
      { status: { evacuation: { from: 'gone' } } },
      { evacuation: undefined },
    ],
  ];
  for (const [name, a, instance, want] of cases) {
    it(name, () => {
      const deps = buildMaintenanceDeps([buildMember('a', a), buildMember('b')], []);
      assert.deepEqual(planEvacuationCleanup(buildRunning('web', instance), deps), want);
    });
  }
});

describe('reconcilers/maintenance/plan-member: boot order', () => {
  type Status = NonNullable<Instance['status']>;
  const stopping = { spec: { evacuated: true, evacuation: { mode: 'stop' } } } as const;
  const started = (time: string): Status => ({ startedAt: `2026-01-01T${time}Z` });
  // The member, the status of db (priority 5, delay 30 s) and of app; then who is due at 12:00:00.
  const cases: readonly (readonly [string, Differences<Member>, Status, Status, string])[] = [
    ['moves the higher priority first', evacuated, {}, {}, 'db'],
    ['waits while that one moves', evacuated, { evacuation: noted, move: copying }, {}, ''],
    ['waits for its delay', evacuated, { ...away, ...started('11:59:40') }, {}, ''],
    ['goes on after its delay', evacuated, { ...away, ...started('11:59:30') }, {}, 'app'],
    ['stops the lower priority first', stopping, {}, {}, 'app'],
    ['waits while that one stops', stopping, {}, { evacuation: held }, ''],
    ['stops the higher one last', stopping, {}, parked, 'db'],
    ['kills all at once', killing, {}, {}, 'db,app'],
    [
      'brings the higher priority back first',
      {},
      { ...away, evacuation: noted },
      { ...away, evacuation: noted },
      'db',
    ],
    ['waits for its delay on the way back', {}, started('11:59:40'), { ...away, evacuation: noted }, ''],
  ];
  for (const [name, member, db, app, want] of cases) {
    it(name, () => {
      const entries = plan(member, [
        buildRunning('app', { status: app }),
        buildRunning('db', { spec: { boot: { priority: 5, delaySeconds: 30 } }, status: db }),
      ]);
      const due = entries.filter(({ stage }) => stage === 'due');
      assert.equal(due.map(({ instance }) => instance.metadata.name).join(), want);
    });
  }
});

describe('reconcilers/maintenance/find-moving-forward-target', () => {
  const targets = [{ instance: 'one' }, { instance: 'two' }];
  const forwardsIn = () => [
    {
      ...buildForward('default/www', { network: 'lan', listenAddress: '192.0.2.1', targets }),
      status: { targets: targets.map((target) => ({ ...target, address: '10.0.0.2', member: 'a' })) },
    },
  ];
  const starting = (endedAt: string): Differences<Instance> => ({
    status: {
      member: 'b',
      conditions: [],
      lastMove: { to: 'b', reason: 'Evacuation', result: 'Moved', endedAt },
    },
  });
  const urgent = { spec: { evacuated: true, evacuation: { ignoreBudgets: true } } };
  const cases: readonly Case<string>[] = [
    ['waits for a peer that begins to move', evacuated, {}, 'waiting'],
    ['waits for a peer that moves', evacuated, { status: { move: copying } }, 'waiting'],
    [
      'waits for a peer that has moved and is not ready',
      evacuated,
      starting('2026-01-01T11:59:00Z'),
      'waiting',
    ],
    ['gives up on it after two minutes', evacuated, starting('2026-01-01T11:58:00Z'), 'due'],
    ['does not wait for a requested move', evacuated, { status: { move: requested } }, 'due'],
    ['does not wait with --ignore-budgets', urgent, {}, 'due'],
  ];
  for (const [name, a, peer, want] of cases) {
    it(name, () => {
      const entries = plan(a, [buildRunning('one', peer), buildRunning('two'), buildRunning('unrelated')], {
        forwardsIn,
      });
      assert.deepEqual(
        entries.slice(-2).map(({ stage }) => stage),
        [want, 'due'],
      );
    });
  }
});
