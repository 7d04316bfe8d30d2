import assert from 'node:assert/strict';
import { isApiError } from '../../../../src/api/api-error.ts';
import {
  type BodyHold,
  type BodySender,
  bodyQuotas,
  createBodyBudget,
} from '../../../../src/apiserver/flow/body-budget.ts';

const step = 64 * 1024;

/** Bytes that were taken until it was refused, and why. */
function fill(hold: BodyHold): { readonly bytes: number; readonly reason: string | undefined } {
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
  const open = (sender: BodySender, address: string, budget = createBodyBudget()): BodyHold => {
    const hold = budget.open(address);
    hold.countAs(sender);
    return hold;
  };

  for (const sender of ['strangers', 'users'] as const) {
    const { perAddressBytes, totalBytes } = bodyQuotas[sender];

    it(`holds so much of ${sender} for one address, and gives it back`, () => {
      const budget = createBodyBudget();
      const full = { bytes: perAddressBytes, reason: 'TooManyRequests' };
      const first = open(sender, 'a', budget);
      assert.deepEqual(fill(first), full);
      assert.deepEqual(fill(open(sender, 'a', budget)), { ...full, bytes: 0 });
      first[Symbol.dispose]();
      assert.deepEqual(fill(open(sender, 'a', budget)), full);
    });

    it(`holds so much of ${sender} in total, and leaves the others theirs`, () => {
      const budget = createBodyBudget();
      const count = totalBytes / perAddressBytes;
      for (let index = 0; index < count; index += 1) fill(open(sender, `address-${index}`, budget));
      assert.deepEqual(fill(open(sender, 'b', budget)), { bytes: 0, reason: 'ServiceUnavailable' });
      open('cluster', 'address-0', budget).take(100 * totalBytes);
      open(sender === 'users' ? 'strangers' : 'users', 'address-0', budget).take(step);
    });
  }
});
