import assert from 'node:assert/strict';
import { isTrue } from '../../../../src/api/conditions.ts';
import { followMovedInstanceStep } from '../../../../src/reconcilers/storagevolume/following.ts';
import { buildCondition, buildInstance, buildVolume, runStep } from '../../../support/build-objects.ts';

const announced = { move: { instance: 'web', to: 'b' } };

describe('reconcilers/storagevolume/following', () => {
  // The phase of the instance's move, whether it still names the volume, the volume's status; then member, target, epoch, Ready.
  const cases = [
    ['announces a move', 'Copying', true, {}, 'a,b,,true'],
    ['stays until the hand-over', 'Copied', true, announced, 'a,b,,true'],
    ['follows, and is ready only at the word of the target', 'Starting', true, announced, 'b,,1,false'],
    ['follows though it was detached since', 'Starting', false, announced, 'b,,1,false'],
    ['does not follow an earlier move once more', 'Starting', true, { epoch: 2 }, 'a,,2,true'],
    ['stays when the move is given up', undefined, true, announced, 'a,,,true'],
  ] as const;
  for (const [name, phase, isUsed, before, want] of cases) {
    it(name, async () => {
      const volumes = [{ name: 'data', uid: 'uid-data', epoch: 0 }];
      const web = buildInstance('web', {
        status: { move: phase && { to: 'b', reason: 'Requested', phase, volumes } },
      });
      const draft = buildVolume('data', { ...before, conditions: [buildCondition('Ready')] });
      await runStep(followMovedInstanceStep, draft, {
        listInstances: () => (isUsed ? [web] : []),
        getInstance: () => web,
        nowMs: () => 0,
      });
      const { member, move, epoch } = draft.status;
      assert.equal([member, move?.to, epoch, isTrue(draft.status, 'Ready')].join(), want);
    });
  }
});
