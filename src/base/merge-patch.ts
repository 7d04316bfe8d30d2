import { isJsonObject, listEntries } from './json-object.ts';

/** RFC 7386: maps merge, null deletes, everything else replaces. Changes neither argument. */
export function applyMergePatch(target: unknown, patch: unknown): unknown {
  if (!isJsonObject(patch)) return patch;
  // A Map, because an assignment to the key "__proto__" would not create it.
  const merged = new Map(listEntries(isJsonObject(target) ? target : {}));
  for (const [key, value] of listEntries(patch)) {
    if (value === null) merged.delete(key);
    else if (value !== undefined) merged.set(key, applyMergePatch(merged.get(key), value));
  }
  return Object.fromEntries(merged);
}
