import { randomBytes } from 'node:crypto';

/** Generates IDs that are unique across members and restarts. */
export interface TransactionIds {
  next(): string;
}

/** An ID is a random per-process prefix in base64url, a dot, and a counter in base 36. */
export function createTransactionIds(): TransactionIds {
  const run = randomBytes(9).toString('base64url');
  let count = 0;
  return {
    next() {
      count += 1;
      return `${run}.${count.toString(36)}`;
    },
  };
}
