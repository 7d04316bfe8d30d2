import assert from 'node:assert/strict';

import type { Transaction } from './store.ts';

/**
 * The maximum number of operations in a transaction. It must fit in one statement, which takes two parameters per row and
 * at most 255.
 */
export const operationLimit = 120;

/** All callers are Muster's own code, so a malformed transaction is a bug. It is rejected before it is sent anywhere. */
export function assertWellFormed({ operations }: Pick<Transaction, 'operations'>): void {
  const count = operations.length;
  assert(count <= operationLimit, `a transaction of ${count} operations; the limit is ${operationLimit}`);
  assert.equal(new Set(operations.map(({ key }) => key)).size, count, 'a key written twice');
}
