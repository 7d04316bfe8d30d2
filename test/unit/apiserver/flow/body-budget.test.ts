import assert from 'node:assert/strict';
import { isApiError } from '../../../../src/api/api-error.ts';
import {
  type BodyMemoryReservation,
  type BodySender,
  bodyQuotas,
  createBodyBudget,
} from '../../../../src/apiserver/flow/body-budget.ts';

const step = 64 * 1024;

/** Bytes that were taken until it was refused, and why. */
function fill(hold: BodyMemoryReservation): { readonly bytes: number; readonly reason: string | undefined } {
  for (let bytes = 0; ; bytes += step) {
    try {
      hold.take(step);
    } catch (error) {
      assert(isApiError(error) && error.status.details?.retryAfterSeconds === 1);
      return { bytes, reason: error.reason };
    }
  }
}

describe('apiserver/flow/body-budget', () => {
  const open = (sender: BodySender, address: string, budget = createBodyBudget()): BodyMemoryReservation => {
    const hold = budget.open(address);
    hold.countAs(sender);
    return hold;
  };

  for (const sender of ['strangers', 'users'] as const) {
    const { perHolderBytes, totalBytes } = bodyQuotas[sender];

    it(`limits the buffered bodies of ${sender} for one address, and releases them`, () => {
      const budget = createBodyBudget();
      const full = { bytes: perHolderBytes, reason: 'TooManyRequests' };
      const first = open(sender, 'a', budget);
      assert.deepEqual(fill(first), full);
      assert.deepEqual(fill(open(sender, 'a', budget)), { ...full, bytes: 0 });
      first[Symbol.dispose]();
      assert.deepEqual(fill(open(sender, 'a', budget)), full);
    });

    it(`limits the buffered bodies of ${sender} in total, without affecting others`, () => {
      const budget = createBodyBudget();
      const held = Array.from(
        { length: 30 },
        (_, index) => fill(open(sender, `address-${index}`, budget)).bytes,
      );
      assert.equal(
        held.reduce((sum, bytes) => sum + bytes),
        totalBytes,
      );
      assert(held[totalBytes / perHolderBytes] !== 0, 'the first senders have left nothing');
      assert.deepEqual(fill(open(sender, 'b', budget)), { bytes: 0, reason: 'ServiceUnavailable' });
      open('cluster', 'address-0', budget).take(100 * totalBytes);
      open(sender === 'users' ? 'strangers' : 'users', 'address-0', budget).take(step);
    });
  }

  it("counts the bodies of a namespace's ServiceAccounts together, from whichever address", () => {
    const budget = createBodyBudget();
    const fillAs = (account: string, address: string): number => {
      const hold = budget.open(address);
      hold.countAs('users', `system:serviceaccount:${account}`);
      return fill(hold).bytes;
    };
    const { perHolderBytes } = bodyQuotas.users;
    assert.deepEqual(
      [fillAs('red:a', 'x'), fillAs('red:b', 'y'), fillAs('blue:a', 'x')],
      [perHolderBytes, 0, perHolderBytes],
    );
  });
});
