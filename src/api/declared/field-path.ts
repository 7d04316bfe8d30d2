import { asObject, isJsonObject, ownProperty, type JsonObject } from '../../base/json-object.ts';

/** The keys from an object's root to a field. It never leads into a list. */
export type FieldPath = readonly string[];

/** Returns a text such as `spec.running` or `metadata.labels[example.com/tier]`. */
export function formatFieldPath(path: FieldPath): string {
  return path
    .map((key, index) => (/^[\w*-]+$/.test(key) ? `${index === 0 ? '' : '.'}${key}` : `[${key}]`))
    .join('');
}

/** The inverse of `formatFieldPath`, for keys without brackets. */
export function parseFieldPath(text: string): FieldPath {
  return Array.from(text.matchAll(/\[([^\]]+)\]|[^.[]+/g), ([whole, inBrackets]) => inBrackets ?? whole);
}

/** Whether the paths are the same, or one leads to a part of the other. `*` in the pattern stands for any key. */
export function overlaps(pattern: FieldPath, path: FieldPath): boolean {
  return pattern.every((key, index) => index >= path.length || key === '*' || key === path[index]);
}

export function isSamePath(left: FieldPath, right: FieldPath): boolean {
  return left.length === right.length && left.every((key, index) => key === right[index]);
}

/** Returns a copy with the value at the path. Undefined removes the field. */
export function withValueAt(object: JsonObject, [key, ...rest]: FieldPath, value: unknown): JsonObject {
  if (key === undefined) return object;
  const child = ownProperty(object, key);
  if (value === undefined && rest.length > 0 && !isJsonObject(child)) return object;
  const next = rest.length === 0 ? value : withValueAt(asObject(child), rest, value);
  if (next !== undefined) return { ...object, [key]: next };
  return Object.fromEntries(Object.entries(object).filter(([name]) => name !== key));
}
