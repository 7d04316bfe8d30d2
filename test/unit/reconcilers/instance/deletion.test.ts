import assert from 'node:assert/strict';
import type { Member } from '../../../../src/api/generated/member.ts';
import { deletionStatusStep, findStatusDeferralMs } from '../../../../src/reconcilers/instance/deletion.ts';
import { instanceFinalizerStep } from '../../../../src/reconcilers/instance/finalizer.ts';
import { buildCondition, buildInstance, buildMember, runStep } from '../../../support/build-objects.ts';

const ours = 'muster.dev/instance';

describe('reconcilers/instance/deletion', () => {
  const cases: { name: string; placed?: boolean; members: Member[]; want: string; keeps: string[] }[] = [
    {
      name: 'is left to the member that has it',
      placed: true,
      members: [buildMember('a')],
      want: 'settled False: CleaningUp: member a is removing the instance',
      keeps: [ours],
    },
    {
      name: 'waits for a member that is offline',
      placed: true,
      members: [
        buildMember('a', { status: { conditions: [buildCondition('Online', { status: 'False' })] } }),
      ],
      want: 'blocked: MemberOffline: member a is offline; it removes the instance when it is back',
      keeps: [ours],
    },
    {
      name: 'ends at once when it was never placed',
      members: [buildMember('a')],
      want: 'settled False: Forgetting: the instance has no data on any member',
      keeps: [],
    },
    {
      name: 'ends when its member has left',
      placed: true,
      members: [],
      want: 'settled False: Forgetting: the instance has no data on any member',
      keeps: [],
    },
  ];
  for (const { name, placed = false, members, want, keeps } of cases) {
    it(name, async () => {
      const instance = buildInstance('web', {
        deletionTimestamp: '2026-01-01T00:00:00Z',
        finalizers: [ours],
        status: placed ? { member: 'a' } : {},
      });
      const getMember = (wanted: string): Member | undefined =>
        members.find(({ metadata }) => metadata.name === wanted);
      const outcome = await runStep(deletionStatusStep, instance, { getMember });
      const hasMember = (wanted: string): boolean => getMember(wanted) !== undefined;
      await runStep(instanceFinalizerStep, instance, { hasMember });
      assert.deepEqual([outcome, instance.metadata.finalizers], [want, keeps]);
    });
  }

  it('waits for the source member of a move, unless it has left the cluster', async () => {
    const offline = buildMember('a', {
      status: { conditions: [buildCondition('Online', { status: 'False' })] },
    });
    const move = { from: 'a', to: 'b', reason: 'Requested', phase: 'Starting' } as const;
    const instance = buildInstance('web', { status: { member: 'b', move } });
    const run = (source?: Member) =>
      runStep(deletionStatusStep, instance, {
        getMember: (name) => (name === 'a' ? source : buildMember(name)),
      });
    assert.match(await run(offline), /member a is offline/);
    assert.deepEqual(instance.status.move, move);
    await run();
    assert.equal(instance.status.move, undefined);
  });
});

describe('reconcilers/instance/deletion: when a pending deletion is reported', () => {
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  for (const [name, ageMs, want] of [
    ['later when it has just begun', 400, 1_100],
    ['at once when it lasts', 1_500, undefined],
    ['at once when it was stamped by a clock that is ahead', -60_000, undefined],
  ] as const) {
    it(name, () => {
      assert.equal(findStatusDeferralMs({ deletionTimestamp }, Date.parse(deletionTimestamp) + ageMs), want);
    });
  }
});
