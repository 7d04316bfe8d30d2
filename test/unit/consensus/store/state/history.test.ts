import assert from 'node:assert/strict';
import { queryObjects } from 'node:v8';
import { History } from '../../../../../src/consensus/store/state/history.ts';

describe('consensus/store/state/history', function () {
  this.timeout(30_000);

  it('keeps nothing alive of the revisions that it has dropped', () => {
    class Counted {
      readonly transactionId = '';
      readonly changes = [];
      readonly seenMs = 0;
    }
    const history = new History(0);
    for (let revision = 1; revision <= 10; revision += 1)
      history.append(Object.assign(new Counted(), { revision }));
    history.dropThrough(4);
    assert.equal(queryObjects(Counted, { format: 'count' }), 6);
    assert.equal(history.at(5)?.revision, 5);
  });
});
