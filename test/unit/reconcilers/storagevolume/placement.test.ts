import assert from 'node:assert/strict';
import type { StorageVolume } from '../../../../src/api/generated/storage-volume.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import { isOnRemovedMember, reportLostVolumeStep } from '../../../../src/reconcilers/storagevolume/lost.ts';
import {
  volumeFinalizerStep,
  volumePlacementStep,
} from '../../../../src/reconcilers/storagevolume/placement.ts';
import { buildInstance, buildMember, runStep } from '../../../support/build-objects.ts';

const build = (
  spec: Partial<StorageVolume['spec']> = {},
  status: NonNullable<StorageVolume['status']> = {},
): Draft<StorageVolume> => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'StorageVolume',
  status,
  metadata: { name: 'data', namespace: 'default' },
  spec: { pool: 'local', ...spec },
});
const depsWith = (...members: readonly (string | undefined)[]) => ({
  hasMember: (name: string) => ['a', 'b', 'c'].includes(name),
  findRefuge: () => undefined,
  findNamesake: (member: string) => (member === 'c' ? 'data-2' : undefined),
  memberOfSnapshot: (name: string) => (name === 'old.a' ? 'b' : undefined),
  findAnyMember: () => 'b',
  getMember: (name: string) => (name === 'z' ? undefined : buildMember(name)),
  pool: {
    apiVersion: '',
    kind: '',
    metadata: { name: 'local' },
    spec: { driver: 'dir' as const },
    status: { members: ['a', 'b', 'c'].map((name) => ({ name, state: 'Created' as const })) },
  },
  sharedPool: undefined,
  nowMs: () => 0,
  listInstances: () => members.map((member, index) => buildInstance(`web-${index}`, { status: { member } })),
});

describe('reconcilers/storagevolume/placement', () => {
  const cases = [
    {
      name: 'goes where its first user is',
      volume: build(),
      users: [undefined, 'b'],
      want: 'settled: Placed: on member b',
    },
    {
      name: 'goes where it is wanted',
      volume: build({ member: 'a' }),
      users: ['b'],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'goes where the snapshot is that it begins with',
      volume: build({ from: { kind: 'Snapshot', name: 'old.a' } }),
      users: ['a'],
      want: 'settled: Placed: on member b',
    },
    {
      name: 'is copied to the member that it names',
      volume: build({ from: { kind: 'Snapshot', name: 'old.a' }, member: 'a' }),
      users: [],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'does not take the name that another has on that member',
      volume: build({ member: 'c' }),
      users: [],
      want: 'blocked: NameTaken: volume "data-2" has the same name in pool local on member c; choose another spec.volumeName',
    },
    {
      name: 'waits for its snapshot',
      volume: build({ from: { kind: 'Snapshot', name: 'old.b' } }),
      users: ['a'],
      want: 'blocked: SnapshotNotReady: snapshot "old.b" is not on any member yet',
    },
    {
      name: 'stays while it is used',
      volume: build({ member: 'b' }, { member: 'a', path: '/data' }),
      users: ['a'],
      want: 'settled False: CannotMove: stays on member a, and cannot move to b: instance web-0 uses it; move that instance, or detach the volume; set spec.member to a to cancel',
    },
    {
      name: 'moves when it is unused',
      volume: build({ member: 'b' }, { member: 'a', path: '/data', epoch: 1, requestedMember: 'a' }),
      users: [],
      want: 'settled: Moving: moving from member a to b',
    },
    {
      name: 'is handed over when it is copied',
      volume: build({ member: 'b' }, { member: 'a', path: '/data', move: { to: 'b', phase: 'Copied' } }),
      users: [],
      want: 'settled: Placed: on member b',
    },
    {
      name: 'is not handed over when the move was cancelled',
      volume: build({ member: 'a' }, { member: 'a', path: '/data', move: { to: 'b', phase: 'Copied' } }),
      users: [],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'reports a failed copy',
      volume: build(
        { member: 'b' },
        { member: 'a', path: '/data', move: { to: 'b', phase: 'Failed', message: 'no space' } },
      ),
      users: [],
      want: 'settled False: CannotMove: stays on member a, and cannot move to b: no space; set spec.member to a to cancel',
    },
    {
      name: 'does not go back after it has followed an instance',
      volume: build({ member: 'b' }, { member: 'a', path: '/data', epoch: 1, requestedMember: 'b' }),
      users: [],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'is in order where its spec says',
      volume: build({ member: 'a' }, { member: 'a' }),
      users: [],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'is in order where it has followed an instance to',
      volume: build({ member: 'b' }, { member: 'a', epoch: 1 }),
      users: [],
      want: 'settled: Placed: on member a',
    },
    {
      name: 'goes to any member when it comes from another cluster and nobody names it',
      volume: build({ from: { kind: 'Transfer', name: 'away' } }),
      users: [],
      want: 'settled: Placed: on member b',
    },
    {
      name: 'waits for the instance that comes with it from another cluster',
      volume: build({ from: { kind: 'Transfer', name: 'away' } }),
      users: [undefined],
      want: 'blocked: Unused: it will be created on the member of the first instance that uses it',
    },
    {
      name: 'waits for somebody who uses it',
      volume: build(),
      users: [undefined],
      want: 'blocked: Unused: it will be created on the member of the first instance that uses it',
    },
    {
      name: 'says that there is no such member',
      volume: build({ member: 'z' }),
      users: [],
      want: 'blocked: MemberNotFound: member "z" does not exist',
    },
  ];
  for (const { name, volume, users, want } of cases) {
    it(name, async () => {
      assert.equal(await runStep(volumePlacementStep, volume, depsWith(...users)), want);
    });
  }

  it("keeps a volume's finalizer until its member has deleted the data or has left the cluster", async () => {
    for (const [member, isKept] of [
      ['a', true],
      ['z', false],
      [undefined, false],
    ] as const) {
      const volume = build({}, { member });
      await runStep(volumeFinalizerStep, volume, depsWith());
      volume.metadata.deletionTimestamp = '2026-01-01T00:00:00Z';
      await runStep(volumeFinalizerStep, volume, depsWith());
      assert.equal(volume.metadata.finalizers?.length, isKept ? 1 : 0);
    }
  });
});

describe('reconcilers/storagevolume/lost', () => {
  it('reports a local volume of a removed member as lost, and keeps status.member', async () => {
    const volume = build({}, { member: 'z' });
    assert.match(
      await runStep(reportLostVolumeStep, volume, depsWith()),
      /MemberNotFound.*--replace z=MEMBER/,
    );
    assert.equal(volume.status.member, 'z');
  });

  it('does not report a volume that is unplaced, on an existing member, or in a shared pool', () => {
    const deps = depsWith();
    assert.equal(isOnRemovedMember(build(), deps), false);
    assert.equal(isOnRemovedMember(build({}, { member: 'a' }), deps), false);
    assert.equal(isOnRemovedMember(build({}, { member: 'z' }), { ...deps, sharedPool: deps.pool }), false);
  });
});
