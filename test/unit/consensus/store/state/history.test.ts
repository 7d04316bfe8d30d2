import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { RevisionHistory } from '../../../../../src/consensus/store/state/history.ts';

describe('consensus/store/state/history', function () {
  this.timeout(30_000);

  it('retains no references to the revisions that it has dropped', async () => {
    const history = new RevisionHistory(0);
    const appended = Array.from({ length: 10 }, (_, index) => {
      const one = { revision: index + 1, transactionId: '', changes: [], seenMs: 0 };
      history.append(one);
      return new WeakRef(one);
    });
    history.dropThrough(4);
    // A WeakRef holds its object until the end of the turn.
    await setImmediate();
    setFlagsFromString('--expose-gc');
    (runInNewContext('gc') as () => void)();
    assert.deepEqual(
      appended.flatMap((one) => one.deref()?.revision ?? []),
      [5, 6, 7, 8, 9, 10],
    );
    assert.equal(history.at(5)?.revision, 5);
  });
});
