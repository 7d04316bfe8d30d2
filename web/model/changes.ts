import type { KubernetesObject } from '../../src/api/meta.ts';
import { isJsonObject, ownProperty, valueAt, type JsonObject } from '../../src/base/json-object.ts';

export type Path = readonly string[];

/** One field that differs. A list counts as one field, as it does in a merge patch; undefined is an absent one. */
export interface Change {
  readonly path: Path;
  readonly before: unknown;
  readonly after: unknown;
}

export function formatPath(path: Path): string {
  return path.join('.');
}

/** Whether one path is a prefix of the other, or they are equal. */
export function overlaps(a: Path, b: Path): boolean {
  return a.every((key, index) => index >= b.length || key === b[index]);
}

export function isSame(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((one, index) => isSame(one, b[index]));
  if (isJsonObject(a) && isJsonObject(b))
    return listKeys(a, b).every((key) => isSame(ownProperty(a, key), ownProperty(b, key)));
  return Object.is(a, b);
}

/** An added or removed object is a single change, so that undoing it leaves no empty object. */
export function listChanges(before: unknown, after: unknown, path: Path = []): readonly Change[] {
  if (isJsonObject(before) && isJsonObject(after))
    return listKeys(before, after).flatMap((key) =>
      listChanges(ownProperty(before, key), ownProperty(after, key), [...path, key]),
    );
  return isSame(before, after) ? [] : [{ path, before, after }];
}

/** Like `listChanges`, but splits added objects into their fields, for display and for merging with concurrent changes. */
export function listFineChanges(before: unknown, after: unknown): readonly Change[] {
  const takeApart = (change: Change): readonly Change[] =>
    change.before === undefined && isJsonObject(change.after) && Object.keys(change.after).length > 0
      ? listChanges({}, change.after, change.path).flatMap(takeApart)
      : [change];
  return listChanges(before, after).flatMap(takeApart);
}

export function applyChanges<T>(root: T, changes: readonly Change[]): T {
  return changes.reduce((draft, { path, after }) => withValue(draft, path, after), root);
}

/** Returns a copy with the value at the path, or without the field if it is undefined. Creates missing parents. */
export function withValue<T>(root: T, [key, ...rest]: Path, value: unknown): T {
  if (key === undefined) return value as T; // the caller knows what belongs there
  if (!isJsonObject(root) && value === undefined) return root;
  const object: JsonObject = isJsonObject(root) ? root : {};
  const inner = withValue(ownProperty(object, key), rest, value);
  const entries = Object.entries({ ...object, [key]: inner }).filter(([, one]) => one !== undefined);
  return Object.fromEntries(entries) as T; // only the one field differs
}

export function invert(changes: readonly Change[]): readonly Change[] {
  return changes.map(({ path, before, after }) => ({ path, before: after, after: before }));
}

export function toMergePatch(changes: readonly Change[]): JsonObject {
  return changes.reduce<JsonObject>((patch, { path, after }) => withValue(patch, path, after ?? null), {});
}

/** Returns the changes whose field has neither the old nor the new value, because another client has changed it. */
export function findConflictingChanges(current: unknown, changes: readonly Change[]): readonly Change[] {
  return changes.filter(({ path, before, after }) => {
    const found = valueAt(current, path);
    return !isSame(found, before) && !isSame(found, after);
  });
}

const lastApplied = ['metadata', 'annotations', 'kubectl.kubernetes.io/last-applied-configuration'];

/** Returns the user-editable part of an object. */
export function editablePart(object: KubernetesObject): KubernetesObject {
  const { apiVersion, kind } = object;
  const { name, namespace, labels, annotations = {} } = withValue(object, lastApplied, undefined).metadata;
  const metadata = {
    name,
    ...(namespace === undefined ? {} : { namespace }),
    ...(labels === undefined ? {} : { labels }),
    // Keep an empty map. Otherwise a first annotation would change the whole map, and an undo would drop kubectl's.
    ...(object.metadata.annotations === undefined ? {} : { annotations }),
  };
  const rest = Object.entries(object).filter(([key]) => key !== 'metadata' && key !== 'status');
  return { apiVersion, kind, metadata, ...Object.fromEntries(rest) };
}

function listKeys(a: JsonObject, b: JsonObject): readonly string[] {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])];
}
