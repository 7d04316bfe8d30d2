import assert from 'node:assert/strict';

import { elapse } from './elapse.ts';
import { retry } from './retry.ts';

/** Tries until the check passes; at the limit it fails with what it saw last. */
export function waitUntil(check: () => Promise<void> | void, limitMs = 15_000): Promise<void> {
  return retry(check, limitMs, 25);
}

/** Looks until the answer is not undefined; the error's cause is what was seen last. */
export async function waitUntilFound<T>(
  what: string,
  look: () => Promise<T | undefined>,
  limitMs = 40_000,
): Promise<T> {
  const find = async (): Promise<T> => {
    const found = await look();
    if (found === undefined) throw new Error('nothing was found');
    return found;
  };
  try {
    return await retry(find, limitMs, 50);
  } catch (cause) {
    throw new Error(`not in ${limitMs} ms: ${what}`, { cause });
  }
}

/** Returns a value once two readings in a row, `quietMs` apart, are equal. For work that reports no end. */
export async function waitUntilStable<T>(
  read: () => Promise<T>,
  quietMs: number,
  limitMs = 60_000,
): Promise<T> {
  const compare = async (): Promise<T> => {
    const before = await read();
    await elapse(quietMs, 'absence');
    assert.deepEqual(await read(), before);
    return before;
  };
  return retry(compare, limitMs, 0);
}
