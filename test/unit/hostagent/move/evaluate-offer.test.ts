import assert from 'node:assert/strict';
import {
  evaluateLiveMoveOffer,
  type LiveMoveOffer,
} from '../../../../src/hostagent/move/evaluate-live-move-offer.ts';

describe('hostagent/move/evaluate-live-move-offer', () => {
  const offered: LiveMoveOffer = { step: 'Send', state: 'Offered', staysUp: true, isLeftFrozen: false };
  const cases: readonly (readonly [string, Partial<LiveMoveOffer>, string])[] = [
    ['offers what runs', { state: undefined }, 'offer'],
    ['lets one go on whose pause is overdue', { isLeftFrozen: true }, 'goOn, and fails'],
    ['and one that could not be ended in its pause', { step: 'End' }, 'goOn, and fails'],
    ['never offers it again', { state: 'Failed' }, 'goOn'],
    ['fails before it shuts one down', { staysUp: false }, 'wait, and fails'],
    ['and then does', { staysUp: false, state: 'Failed' }, 'stop'],
  ];
  for (const [what, change, want] of cases) {
    it(what, () => {
      const { action, failure } = evaluateLiveMoveOffer({ ...offered, ...change });
      assert.equal(failure === undefined ? action : `${action}, and fails`, want);
    });
  }
});
