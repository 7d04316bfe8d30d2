import assert from 'node:assert/strict';
import type { InstanceStatus } from '../../../../src/api/generated/instance.ts';
import type { Move } from '../../../../src/api/placement/move.ts';
import { moveStep, retryMoveStep } from '../../../../src/reconcilers/instance/move.ts';
import { withMoveProgress } from '../../../../src/reconcilers/move/describe.ts';
import type { MoveDeps } from '../../../../src/reconcilers/move/move-deps.ts';
import { settled } from '../../../../src/reconcilers/step.ts';
import {
  buildCondition,
  buildInstance,
  buildMember,
  buildVolume,
  neverAborted,
  runStep,
} from '../../../support/build-objects.ts';

const now = '2026-01-01T01:00:00Z';
const known = [
  ...['a', 'b', 'c', 'small', 'waking'].map((name) => buildMember(name)),
  buildMember('off', { status: { conditions: [buildCondition('Online', { status: 'False' })] } }),
  buildMember('back', {
    status: { conditions: [buildCondition('Online')], healing: { state: 'Quarantined', message: '' } },
  }),
  buildMember('behind', { status: { conditions: [buildCondition('Online')], state: 'Blocked' } }),
  buildMember('d', { spec: { groups: ['far'] } }),
  buildMember('empty', { spec: { evacuated: true } }),
];
const deps: MoveDeps = {
  getMember: (name) => known.find(({ metadata }) => metadata.name === name),
  isResolvable: ({ status }) => status?.state !== 'Error',
  movesLive: ({ spec }) => spec.migration?.stateful === true,
  findPlace: (_instance, { member = 'd' }) =>
    member === 'small' || member === 'waking'
      ? { kind: 'none', reason: '', message: `member ${member} has no room` }
      : { kind: 'found', member, message: '' },
  awaitsNetwork: (_instance, member) => member === 'waking',
  listCarried: () => [],
  listShared: () => [],
  findNewPool: () => undefined,
  getVolume: () => undefined,
  assume: () => undefined,
  nowMs: () => Date.parse(now),
};

const build = (wanted: string | undefined, status: InstanceStatus) =>
  buildInstance('web', {
    generation: 2,
    resourceVersion: '7',
    spec: { placement: { member: wanted } },
    status: { member: 'a', epoch: 1, imageDigest: 'd', ...status },
  });
const at = (phase: Move['phase'], more: Partial<Move> = {}): InstanceStatus => ({
  move: { from: 'a', to: 'b', reason: 'Requested', phase, ...more },
});
const handedOver = { ...at('Starting'), member: 'b', epoch: 2 };
const failed = (endedAt: string, generation = 2): InstanceStatus => ({
  lastMove: { to: 'b', reason: 'Requested', result: 'Failed', message: 'full', endedAt, generation },
});

describe('reconcilers/instance/move', () => {
  it('forgets only a standby copy that the source has promoted to its disk', async () => {
    for (const [member, want] of [
      ['a', undefined],
      ['c', 'c'],
    ] as const) {
      const web = build('b', { ...at('Copied'), standby: { member, pool: 'local' } });
      await moveStep.run(web, deps, neverAborted);
      assert.equal(web.status.standby?.member, want);
    }
  });

  // What the spec names, the status, and afterwards: member@epoch, the move, the last one's result.
  const cases: readonly (readonly [string, string | undefined, InstanceStatus, string])[] = [
    ['leaves alone what is where it should be', 'a', {}, 'a@1'],
    ['copies what runs', 'b', {}, 'a@1 Copying b'],
    ['copies what is stopped only once', 'b', { state: 'Stopped' }, 'a@1 Stopping b'],
    [
      'takes up the wish of a controller, whatever the spec names',
      'a',
      { move: { to: 'b', reason: 'Evacuation' } },
      'a@1 Copying b',
    ],
    [
      'stops first when told to',
      undefined,
      { move: { to: 'b', reason: 'Evacuation', cold: true } },
      'a@1 Stopping b',
    ],
    ['does not go back to an evacuated member', 'empty', {}, 'a@1'],
    ['waits for the hosts', 'b', at('Finishing'), 'a@1 Finishing b'],
    ['hands over what is copied', 'b', at('Copied'), 'b@2 Starting b'],
    [
      'hands over without the source',
      'b',
      { ...at('Copied', { from: 'off' }), member: 'off' },
      'b@2 Starting b',
    ],
    ['hands nothing to a member that is offline', 'off', at('Copied', { to: 'off' }), 'a@1 Pending off'],
    [
      'waits for a source that is offline',
      'b',
      { ...at('Stopping', { from: 'off' }), member: 'off' },
      'off@1 Pending b',
    ],
    [
      'waits for a target that sets a network up again',
      'waking',
      at('Copied', { to: 'waking' }),
      'a@1 Pending waking',
    ],
    [
      'waits for a target that is back from a healing',
      'back',
      at('Pending', { to: 'back' }),
      'a@1 Pending back',
    ],
    ['waits for a target that is blocked', 'behind', at('Copied', { to: 'behind' }), 'a@1 Pending behind'],
    ['gives up a target that is evacuated', 'empty', at('Copying', { to: 'empty' }), 'a@1 Failed'],
    ['copies again after a wait', 'b', at('Pending'), 'a@1 Copying b'],
    [
      'lets a controller choose anew',
      'a',
      at('Finishing', { to: 'off', reason: 'Evacuation' }),
      'a@1 Failed',
    ],
    ['is cancelled up to the last moment', 'a', at('Copied'), 'a@1 Cancelled'],
    ['turns to another member', 'c', at('Copying'), 'a@1 Copying c Cancelled'],
    [
      'ends when the instance was healed',
      undefined,
      { ...at('Copied', { reason: 'Rebalance' }), member: 'c' },
      'c@1 Cancelled',
    ],
    ['leaves an evacuated member as it wishes', 'c', { member: 'empty' }, 'empty@1 Copying c'],
    [
      'leaves it to the evacuation when it turns',
      'c',
      { ...at('Copying', { from: 'empty' }), member: 'empty' },
      'empty@1 Cancelled',
    ],
    [
      'turns freely once the evacuation has stopped it',
      'c',
      {
        ...at('Copying', { from: 'empty' }),
        member: 'empty',
        evacuation: { from: 'empty', epoch: 1, hold: 'Stop' },
      },
      'empty@1 Copying c Cancelled',
    ],
    [
      'counts a change of its volumes as a failed try of an evacuation',
      undefined,
      at('Copying', { reason: 'Evacuation', sharedVolumes: ['detached'] }),
      'a@1 Failed',
    ],
    ['does not try again at once', 'b', at('Failed'), 'a@1 Failed'],
    ['tries again later', 'b', failed('2026-01-01T00:55:00Z'), 'a@1 Copying b Failed'],
    ['tries again after a change', 'b', failed(now, 1), 'a@1 Copying b Failed'],
    ['waits for the word of the target', 'b', handedOver, 'b@2 Starting b'],
    ['ends when it runs there', 'b', { ...handedOver, conditions: [buildCondition('Running')] }, 'b@2 Moved'],
    [
      'ends when it is stopped there as wanted',
      'b',
      { ...handedOver, conditions: [buildCondition('Ready')] },
      'b@2 Moved',
    ],
    [
      'goes back by another move, never by taking back the hand-over',
      'a',
      handedOver,
      'b@2 Copying a Failed',
    ],
  ];
  for (const [name, wanted, before, want] of cases) {
    it(name, async () => {
      const draft = build(wanted, before);
      await runStep(moveStep, draft, deps);
      const { member, epoch, move: current, lastMove, arrivedEpoch } = draft.status;
      const words = [[member, epoch].join('@'), current?.phase, current?.to, lastMove?.result];
      assert.equal(words.filter((word) => word !== undefined).join(' '), want);
      assert.equal(arrivedEpoch, want.endsWith('Moved') ? 2 : undefined);
    });
  }

  it('hands a run lease over with the instance, for the target to claim', async () => {
    const draft = build('b', { ...at('Copied'), runLease: { epoch: 1, heldBy: 'Guard' } });
    await runStep(moveStep, draft, deps);
    assert.deepEqual(draft.status.runLease, { epoch: 2, unclaimed: true });
  });

  it('moves a VM with raw disks in a shared pool live, and reports a volume that is not a raw disk', async () => {
    const run = async (rawDisk: boolean) => {
      const draft = build('b', { state: 'Running', sharedPool: 'common', rawDisk: true });
      draft.spec.migration = { stateful: true };
      await runStep(moveStep, draft, { ...deps, listShared: () => [buildVolume('data', { rawDisk })] });
      return draft.status;
    };
    const { phase, live, sharedVolumes } = (await run(true)).move ?? {};
    assert.deepEqual([phase, live, sharedVolumes], ['Stopping', true, ['data']]);
    assert.match((await run(false)).lastMove?.message ?? '', /^its volumes \(data\) cannot be moved live/);
  });

  it('ends a live move only when the source has released the shared disks', async () => {
    for (const [reason, want] of [
      ['Arriving', undefined],
      ['Prepared', 'Moved'],
    ] as const) {
      const conditions = [buildCondition('Running'), buildCondition('Prepared', { reason })];
      const draft = build('b', { ...handedOver, conditions });
      await runStep(moveStep, draft, deps);
      assert.equal(draft.status.lastMove?.result, want);
    }
  });

  it('moves no VM live whose disk is a file in a shared pool, and evacuates it by a restart', async () => {
    const run = async (more: InstanceStatus) => {
      const draft = build('b', { state: 'Running', sharedPool: 'common', ...more });
      draft.spec.migration = { stateful: true };
      await runStep(moveStep, draft, deps);
      return draft.status;
    };
    assert.match(
      (await run({})).lastMove?.message ?? '',
      /shared pool common, which is a file .* cannot be moved live/,
    );
    const { phase, live } = (await run({ move: { to: 'b', reason: 'Evacuation' } })).move ?? {};
    assert.deepEqual([phase, live], ['Copying', undefined]);
  });

  const conditionTexts: readonly (readonly [string, InstanceStatus, RegExp])[] = [
    ['a', {}, /^settled$/],
    ['b', at('Copying'), /Moving: moving from member a to b/],
    ['off', {}, /MoveWaits: .*off is offline/],
    ['b', { member: 'z' }, /MoveWaits: .*z is gone/],
    ['z', {}, /CannotMove: .*"z" does not exist/],
    ['small', {}, /CannotMove: .*has no room/],
    ['b', { imageDigest: undefined }, /MoveQueued: .*no disk yet/],
    ['b', { imageDigest: undefined, state: 'Error' }, /CannotMove: .*no disk yet/],
    ['b', { renamedTo: { name: 'shop', uid: 'u' } }, /CannotMove: .*claimed by its rename to shop/],
    [
      'b',
      { state: 'Error' },
      /CannotMove: .*something that it refers to is missing; see the Resolved condition/,
    ],
    ['b', failed(now), /CannotMove: .*full; retrying/],
  ];
  for (const [wanted, status, want] of conditionTexts) {
    it(`reports a move status that matches ${want.source}`, async () => {
      assert.match(
        await runStep(withMoveProgress({ run: () => settled }), build(wanted, status), deps),
        want,
      );
    });
  }

  it("moves a running VM live unless a stop is requested, and waits for the target's confirmation", async () => {
    const run = async (status: InstanceStatus) => {
      const draft = build('b', status);
      draft.spec.migration = { stateful: true };
      await runStep(moveStep, draft, deps);
      return draft.status;
    };
    assert.partialDeepStrictEqual((await run({ state: 'Frozen' })).move, { live: true, phase: 'Stopping' });
    assert.equal((await run({ ...at('Pending', { live: true }), state: 'Stopped' })).move?.live, undefined);
    assert.equal((await run({ ...at('Pending', { cold: true }), state: 'Running' })).move?.live, undefined);
    const handed = await run({
      ...at('Copied', { live: true }),
      conditions: [buildCondition('Running'), buildCondition('Placed')],
    });
    assert.equal((await run(handed)).move?.phase, 'Starting');
  });

  it('lets no live move hold up an evacuation that stops instances', async () => {
    const run = async (mode: 'auto' | 'stop', status: InstanceStatus) => {
      const source = buildMember('a', { spec: { evacuated: true, evacuation: { mode } } });
      const getMember = (name: string) => (name === 'a' ? source : deps.getMember(name));
      const draft = build('b', { state: 'Running', ...status });
      await runStep(moveStep, draft, { ...deps, getMember, movesLive: () => true });
      return draft.status.move?.phase;
    };
    assert.equal(await run('auto', at('Finishing', { live: true })), 'Finishing');
    assert.equal(await run('stop', at('Finishing', { live: true })), undefined);
    assert.equal(await run('stop', {}), undefined);
    assert.equal(await run('stop', at('Copied', { live: true })), 'Starting');
    assert.equal(await run('stop', { state: 'Stopped' }), 'Stopping');
  });

  it('moves an instance when its spec names a new cluster group, but not when its member leaves the group', async () => {
    const run = async (status: InstanceStatus, clusterGroup = 'far') => {
      const draft = build(undefined, status);
      draft.spec.placement = { clusterGroup };
      await runStep(moveStep, draft, deps);
      return [draft.status.move?.to, draft.status.clusterGroup];
    };
    assert.deepEqual(await run({ clusterGroup: 'default' }), ['d', undefined]);
    assert.deepEqual(await run({ member: 'd' }), [undefined, 'far']);
    assert.deepEqual(await run({ clusterGroup: 'far' }), [undefined, 'far']);
    assert.deepEqual(await run(at('Copied', { to: 'd' })), ['d', 'far']);
    assert.deepEqual(await run(at('Copied', { to: 'd' }), 'default'), [undefined, 'default']);
  });

  it('hands over only with all its volumes copied, and ends only when they have followed', async () => {
    const volumes = [{ name: 'data', uid: 'uid-data', epoch: 0 }];
    const run = async (status: InstanceStatus, volume = buildVolume('data')) => {
      const draft = build('b', status);
      await runStep(moveStep, draft, { ...deps, listCarried: () => [volume], getVolume: () => volume });
      return draft.status.move;
    };
    assert.partialDeepStrictEqual(await run(at('Copied')), { phase: 'Copying', volumes });
    assert.equal((await run(at('Copied', { volumes })))?.phase, 'Starting');
    const ready = { ...handedOver, ...at('Starting', { volumes }), conditions: [buildCondition('Ready')] };
    assert.equal((await run(ready))?.phase, 'Starting');
    assert.equal(await run(ready, buildVolume('data', { member: 'b', epoch: 1 })), undefined);
  });

  it('restarts a live VM with volumes only where an evacuation would stop it otherwise', async () => {
    const run = async (reason: Move['reason']) => {
      const draft = build('b', { ...at(undefined, { reason }), state: 'Running' });
      await runStep(moveStep, draft, {
        ...deps,
        movesLive: () => true,
        listCarried: () => [buildVolume('data')],
      });
      return draft.status.move?.phase ?? draft.status.lastMove?.result;
    };
    const reasons = ['Evacuation', 'Restore', 'Requested', 'Rebalance'] as const;
    assert.deepEqual(await Promise.all(reasons.map(run)), ['Copying', 'Copying', 'Failed', 'Failed']);
  });

  it('lets the target try to start an instance before it moves again', async () => {
    const draft = build('b', at('Copied'));
    await runStep(moveStep, draft, deps);
    draft.spec.placement = { member: 'c' };
    const after = async (seconds: number, more: InstanceStatus = {}) => {
      const later = structuredClone({ ...draft, status: { ...draft.status, ...more } });
      await runStep(moveStep, later, { ...deps, nowMs: () => Date.parse(now) + seconds * 1_000 });
      return [later.status.move?.to, later.status.arrivedEpoch];
    };
    assert.deepEqual(await after(29), ['b', undefined]);
    assert.deepEqual(await after(1, { conditions: [buildCondition('Running')] }), ['c', 2]);
    assert.deepEqual(await after(30), ['c', undefined]);
    assert.deepEqual(await after(-3_600), ['c', undefined]);
    const soon = { ...deps, nowMs: () => Date.parse(now) + 10_000 };
    assert.partialDeepStrictEqual(await retryMoveStep.run(draft, soon, neverAborted), { recheckMs: 20_000 });
  });

  it('requeues when the retry of a failed move is due', async () => {
    assert.partialDeepStrictEqual(
      await retryMoveStep.run(build('b', failed('2026-01-01T00:56:00Z')), deps, neverAborted),
      { recheckMs: 60_000 },
    );
    assert.equal(await runStep(retryMoveStep, build('a', failed(now)), deps), 'settled');
  });

  it('reserves capacity on the target before the next instance asks for it', async () => {
    const assumed = new Map<string, string>();
    await runStep(moveStep, build('b', {}), {
      ...deps,
      assume: (key, member) => void assumed.set(key, member),
    });
    assert.deepEqual([...assumed], [['default/web', 'b']]);
  });

  // Each is copied whole. Its pool before, the one it was copied to, the one it names now, the claim; and afterwards.
  for (const [name, sharedPool, pool, named, [member, claimed], want] of [
    ['hands over between two shared pools', 'p', 'q', 'q', ['b', 'q'], 'b,q,a,p'],
    ['takes an old claim for no disk', 'p', 'local', 'local', ['b', 'q'], 'b,,a,p'],
    ['begins anew when another pool is named', undefined, 'q', undefined, ['b', 'q'], 'a,,b,q'],
    ['drops the claim of a member that is gone', undefined, undefined, undefined, ['gone', 'q'], 'b,,,'],
  ] as const) {
    it(name, async () => {
      const web = build('b', { ...at('Copied', { pool }), sharedPool, spareDisk: { member, pool: claimed } });
      await moveStep.run(web, { ...deps, findNewPool: () => named }, neverAborted);
      const { status } = web;
      assert.equal(
        [status.member, status.sharedPool, status.spareDisk?.member, status.spareDisk?.pool].join(),
        want,
      );
    });
  }
});
