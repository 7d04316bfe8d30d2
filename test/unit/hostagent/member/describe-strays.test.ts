import assert from 'node:assert/strict';
import { createStrayList } from '../../../../src/hostagent/instance/strays/stray-list.ts';
import { describeStrays } from '../../../../src/hostagent/shared/describe-strays.ts';
import { buildCondition } from '../../../support/build-objects.ts';

describe('hostagent/member: the condition Strays after a recovery', () => {
  const recovered = { status: { conditions: [buildCondition('Strays', { status: 'Unknown' })] } };

  it('stays Unknown until every name on the host has been checked', () => {
    const strays = createStrayList([]);
    const say = () => describeStrays(strays.list(), recovered, strays.isComplete())?.reason;
    assert.equal(say(), 'NotReported');
    strays.expect(['default_a', 'default_b']);
    strays.set('default_a', [
      { id: 'x', namespace: 'default', name: 'a', state: 'Running', reason: 'Unknown' },
    ]);
    strays.noteChecked('default_a');
    assert.equal(say(), 'NotReported');
    let changes = 0;
    strays.subscribe(() => (changes += 1));
    strays.noteChecked('default_b');
    assert.deepEqual([say(), changes], ['StraysFound', 1]);
  });

  it('does not become Unknown at an ordinary start', () => {
    assert.equal(describeStrays([], { status: {} }, false), undefined);
  });
});
