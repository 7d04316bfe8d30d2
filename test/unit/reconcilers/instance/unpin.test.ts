import assert from 'node:assert/strict';
import { unpinFromRemovedMemberStep } from '../../../../src/reconcilers/instance/unpin.ts';
import { buildCondition, buildInstance, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/instance/unpin', () => {
  const cases = [
    ['drops the name of a removed member', 'gone', 'a', 'True', 2, undefined],
    ['keeps the name of a member that exists', 'b', 'a', 'True', 2, 'b'],
    ['keeps a name that was just written', 'typo', 'a', 'True', 1, 'typo'],
    ['keeps a name that was never resolved', 'typo', 'a', 'False', 2, 'typo'],
    ['keeps the name of the lost member that has the disk', 'gone', 'gone', 'True', 2, 'gone'],
    ['keeps the name while the instance is not placed', 'gone', undefined, 'True', 2, 'gone'],
    ['leaves an instance alone that names no member', undefined, 'a', 'True', 2, undefined],
  ] as const;
  it('drops a pin that an earlier release kept after the evacuation of its member', async () => {
    const lastMove = { from: 'gone', to: 'a', reason: 'Evacuation', result: 'Moved', endedAt: '' } as const;
    const draft = buildInstance('web', {
      spec: { placement: { member: 'gone' } },
      status: { member: 'a', lastMove, conditions: [buildCondition('Resolved', { status: 'False' })] },
    });
    await runStep(unpinFromRemovedMemberStep, draft, { hasMember: (one) => one === 'a' });
    assert.deepEqual(draft.spec.placement, {});
  });

  for (const [name, pin, member, status, observedGeneration, want] of cases) {
    it(name, async () => {
      const draft = buildInstance('web', {
        spec: { placement: { member: pin, placementGroup: 'apart' } },
        status: { member, conditions: [buildCondition('Resolved', { status, observedGeneration })] },
      });
      draft.metadata.generation = 2;
      await runStep(unpinFromRemovedMemberStep, draft, { hasMember: (one) => ['a', 'b'].includes(one) });
      assert.deepEqual([draft.spec.placement?.member, draft.spec.placement?.placementGroup], [want, 'apart']);
    });
  }
});
