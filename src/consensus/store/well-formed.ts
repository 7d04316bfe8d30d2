import assert from 'node:assert/strict';

import type { Transaction } from './store.ts';

/** The most that one transaction may write: it has to fit into one statement, which takes two parameters a row and 255 at most. */
export const operationLimit = 120;

/** Callers are layers of our own: a malformed transaction is a bug there, and is refused before it goes anywhere. */
export function assertWellFormed({ operations }: Pick<Transaction, 'operations'>): void {
  const count = operations.length;
  assert(count <= operationLimit, `a transaction of ${count} operations; the limit is ${operationLimit}`);
  assert.equal(new Set(operations.map(({ key }) => key)).size, count, 'a key written twice');
}
