import assert from 'node:assert/strict';
import { assignSharedVolumeStep } from '../../../../src/reconcilers/storagevolume/sharing.ts';
import {
  buildCondition,
  buildInstance,
  buildMember,
  buildPool,
  buildVolume,
  runStep,
} from '../../../support/build-objects.ts';

const restoring = { conditions: [buildCondition('Ready', { status: 'False', reason: 'Restoring' })] };
const outdated = { conditions: [buildCondition('Ready', { observedGeneration: 0 })] };

describe('reconcilers/storagevolume/sharing', () => {
  // The members of its users; afterwards its own, and those that may still hold it.
  const cases = [
    ['stays without users', {}, [], 'a,'],
    ['stays with one of its users', {}, ['b', 'a'], 'a,'],
    ['follows them', {}, ['b'], 'b,a'],
    ['follows them when it is ready', { conditions: Array.of(buildCondition('Ready')) }, ['b'], 'b,a'],
    ['is restored first', restoring, ['b'], 'a,'],
    ['waits until its member has seen its spec', outdated, ['b'], 'a,'],
    ['waits for no member that is gone', { ...restoring, member: 'gone' }, ['b'], 'b,gone'],
    ['is made first', { path: undefined }, ['b'], 'a,'],
    ['remembers all that may hold it', { formerMembers: ['c'] as string[] }, ['b'], 'b,c,a'],
    ['goes to the keeper when its member is gone', { member: 'gone' }, [], 'k,gone'],
  ] as const;
  for (const [name, status, users, want] of cases) {
    it(name, async () => {
      const volume = buildVolume('data', status);
      await runStep(assignSharedVolumeStep, volume, {
        sharedPool: buildPool('common', { status: { keeper: 'k' } }),
        getMember: (member) => (member === 'gone' ? undefined : buildMember(member)),
        listInstances: () => users.map((member) => buildInstance(member, { status: { member } })),
        nowMs: () => 0,
      });
      assert.equal([volume.status.member, volume.status.formerMembers].join(), want);
    });
  }

  it("reassigns a volume to its VM's member after a live move, despite another user and a pending restore", async () => {
    const conditions = [buildCondition('Ready', { status: 'False', reason: 'InUse' })];
    const volume = buildVolume('data', { conditions });
    const move = { to: 'b', reason: 'Requested', phase: 'Starting', live: true } as const;
    await runStep(assignSharedVolumeStep, volume, {
      sharedPool: buildPool('common'),
      getMember: (member) => buildMember(member),
      listInstances: () => [
        buildInstance('late', { status: { member: 'a' } }),
        buildInstance('vm', { status: { member: 'b', move: { ...move, sharedVolumes: ['data'] } } }),
      ],
      nowMs: () => 0,
    });
    assert.equal(volume.status.member, 'b');
  });
});
