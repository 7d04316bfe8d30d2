import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { decideLeftoverCopyAction } from '../../../../src/hostagent/move/decide-leftover-copy-action.ts';
import { buildInstance, type Differences } from '../../../support/build-objects.ts';

const build = (differences: Differences<Instance> = {}) => buildInstance('web', { uid: 'u', ...differences });
const moving = (from: string, to: string) => build({ status: { move: { from, to, reason: 'Requested' } } });

describe('hostagent/move/decide-leftover-copy-action', () => {
  const cases = [
    [
      'says nothing of a disk that no move has touched',
      undefined,
      build({ status: { arrivedEpoch: 9 } }),
      undefined,
    ],
    [
      'removes what was made anew elsewhere',
      undefined,
      build({ status: { healed: { from: 'here', epoch: 4, at: '' } } }),
      'remove',
    ],
    [
      'does not take the healing that brought it here for that',
      undefined,
      build({ status: { epoch: 4, healed: { from: 'there', epoch: 3, at: '' } } }),
      undefined,
    ],
    [
      'leaves to a person what is newer than the copy that it was healed from',
      'leaving',
      build({ status: { arrivedEpoch: 5, setBackEpoch: 4 } }),
      undefined,
    ],
    ['keeps the source during the move', 'leaving', moving('here', 'there'), 'keep'],
    [
      'removes the source once it runs elsewhere',
      'leaving',
      build({ status: { arrivedEpoch: 4 } }),
      'remove',
    ],
    [
      'does not take the move that brought it here for that',
      'leaving',
      build({ status: { arrivedEpoch: 3, epoch: 4 } }),
      undefined,
    ],
    [
      'does not believe another instance of the name',
      'leaving',
      build({ uid: 'v', status: { arrivedEpoch: 9 } }),
      undefined,
    ],
    ['leaves the source to a person when the object is lost', 'leaving', undefined, undefined],
    [
      'removes the source with the instance',
      'leaving',
      build({ deletionTimestamp: '2026-01-01T00:00:00Z' }),
      'remove',
    ],
    ['keeps what has arrived during the move', 'arriving', moving('there', 'here'), 'keep'],
    ['removes it when the move turns elsewhere', 'arriving', moving('there', 'yonder'), 'remove'],
    ['removes it when the object is gone', 'arriving', undefined, 'remove'],
  ] as const;
  for (const [name, move, current, want] of cases) {
    it(name, () => {
      assert.equal(
        decideLeftoverCopyAction(
          { uid: 'u', move, object: build({ status: { epoch: 3 } }) },
          current,
          'here',
        ),
        want,
      );
    });
  }
});
