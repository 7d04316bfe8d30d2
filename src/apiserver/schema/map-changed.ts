import type { JsonObject } from '../../base/json-object.ts';

/** Marks a key to omit from the copy. */
export const removeKeyMarker = Symbol('removed');

/** Copies the list only if `change` returns a different value for some item, so that unchanged trees are shared. */
export function mapItems(
  items: readonly unknown[],
  change: (item: unknown, index: number) => unknown,
): readonly unknown[] {
  let copy: unknown[] | undefined;
  for (const [index, item] of items.entries()) {
    const next = change(item, index);
    if (next === item) continue;
    copy ??= [...items];
    copy[index] = next;
  }
  return copy ?? items;
}

/** Like `mapItems`, for the values of an object. Returning `removed` deletes the key. */
export function mapValues(object: JsonObject, change: (value: unknown, key: string) => unknown): JsonObject {
  let copy: JsonObject | undefined;
  // Avoids `Object.entries`, which is slow for many keys.
  for (const key of Object.keys(object)) {
    const value = object[key];
    const next = change(value, key);
    if (next === value) continue;
    copy ??= { ...object };
    if (next === removeKeyMarker) Reflect.deleteProperty(copy, key);
    else copy[key] = next;
  }
  return copy ?? object;
}
