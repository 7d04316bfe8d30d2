import assert from 'node:assert/strict';
import { buildCannotMoveCondition } from '../../../src/hostagent/volume/build-cannot-move-condition.ts';
import { buildCondition } from '../../support/build-objects.ts';

describe('hostagent/volume/build-cannot-move-condition', () => {
  const say = (reason: string, status: 'False' | 'True') =>
    buildCannotMoveCondition({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StorageVolume',
      metadata: { name: 'data' },
      spec: { pool: 'local' },
      status: { conditions: [buildCondition('Placed', { reason }), buildCondition('InUse', { status })] },
    })?.reason;

  it('marks a volume as not Ready only if it is unused and cannot move to where its spec says', () => {
    assert.equal(say('CannotMove', 'False'), 'CannotMove');
    assert.equal(say('CannotMove', 'True'), undefined);
    assert.equal(say('Placed', 'False'), undefined);
  });
});
