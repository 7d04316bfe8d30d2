import assert from 'node:assert/strict';
import { createSessionIds, isEarlierSession } from '../../../../src/consensus/peer/session-ids.ts';

describe('consensus/peer/session-ids', () => {
  it('orders session IDs only if they come from the same process', () => {
    const next = createSessionIds();
    const ids = Array.from({ length: 10 }, next);
    const [ninth = '', tenth = ''] = ids.slice(-2);
    assert.deepEqual([isEarlierSession(ninth, tenth), isEarlierSession(tenth, ninth)], [true, false]);
    assert.equal(isEarlierSession(createSessionIds()(), tenth), false);
    assert.deepEqual([isEarlierSession('old', 'old'), isEarlierSession(ninth, undefined)], [false, false]);
  });
});
