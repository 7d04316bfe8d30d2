import { compareText } from '../../base/compare-text.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/** Hashes a JSON value, ignoring the order of keys. */
export function hashValue(value: unknown): string {
  const sort = (_key: string, one: unknown): unknown =>
    isJsonObject(one)
      ? Object.fromEntries(Object.entries(one).toSorted(([a], [b]) => compareText(a, b)))
      : one;
  return sha256Hex(JSON.stringify(value ?? null, sort));
}
