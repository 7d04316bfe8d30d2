import assert from 'node:assert/strict';
import { toMovingVolume, type Move } from '../../../../src/api/placement/move.ts';
import {
  isNonAuthoritativeCopy,
  evaluateVolumeCopy,
} from '../../../../src/hostagent/volume/evaluate-volume-copy.ts';
import { buildCondition, buildVolume } from '../../../support/build-objects.ts';

const own = { pool: 'local', isMade: true, epoch: 1 };
const brought = { ...own, arrivesWith: 'web' };
const ready = { conditions: [buildCondition('Ready')] };

describe('hostagent/volume/evaluate-volume-copy', () => {
  const cases = [
    ['has left, and is not ready there yet', own, { epoch: 2 }, 'keep'],
    ['is ready there', own, { epoch: 2, ...ready }, 'remove'],
    ['is elsewhere by an old backup', own, ready, 'unknown'],
    ['the cluster does not know', own, undefined, 'unknown'],
    ['is on its way here', brought, { move: { instance: 'web', to: 'here' } }, 'keep'],
    ['was handed over, which the cache does not show yet', brought, { member: 'here', epoch: 1 }, 'keep'],
    ['was sent on at once', brought, { epoch: 2 }, 'keep'],
    ['stays with its source', brought, ready, 'remove'],
    ['was deleted on the way', brought, undefined, 'remove'],
  ] as const;
  for (const [name, record, status, want] of cases) {
    it(`returns "${want}" for a volume copy that ${name}`, () => {
      assert.equal(
        evaluateVolumeCopy(record, status && buildVolume('data', status), undefined, 'here'),
        want,
      );
    });
  }

  it("keeps a copy that its instance's move is still transferring", () => {
    const volume = buildVolume('data');
    const move: Move = { to: 'here', reason: 'Requested', volumes: [toMovingVolume(volume)] };
    assert.equal(evaluateVolumeCopy(brought, volume, move, 'here'), 'keep');
  });

  it('treats a copy as the volume only after its own handover', () => {
    const found = [0, 1].map((epoch) => isNonAuthoritativeCopy(brought, buildVolume('data', { epoch })));
    assert.deepEqual(found, [true, false]);
  });
});
