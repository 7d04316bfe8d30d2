import { isDeepStrictEqual } from 'node:util';
import { lastAppliedAnnotation } from '../../api/declared/declaring-managers.ts';
import { asObject, isJsonObject } from '../../base/json-object.ts';

/** The metadata fields that the server updates on every write, and that are not reported as changes. */
const bookkeeping: ReadonlySet<string> = new Set([
  'metadata.generation',
  'metadata.managedFields',
  'metadata.resourceVersion',
]);

/** Returns the sorted paths at which two versions of an object differ, and no values. A list counts as one field. */
export function listChangedFields(before: unknown, after: unknown): readonly string[] {
  return compare(before, after, '').toSorted();
}

/**
 * Like `listChangedFields`, but omits fields that change only as a side effect: kubectl's last-applied annotation, and the
 * status after a spec change.
 */
export function listWrittenFields(
  before: unknown,
  after: unknown,
  subresource: string | undefined,
): readonly string[] {
  const all = listChangedFields(before, after);
  const isSpecChange = subresource !== 'status' && all.some((path) => /^spec\b/.test(path));
  const own = all.filter(
    (path) => !path.includes(lastAppliedAnnotation) && !(isSpecChange && /^status\b/.test(path)),
  );
  return own.length > 0 ? own : all;
}

function compare(before: unknown, after: unknown, path: string): readonly string[] {
  if (bookkeeping.has(path) || isDeepStrictEqual(before, after)) return [];
  if (![before, after].every((one) => one === undefined || isJsonObject(one))) return [path];
  const was = new Map(Object.entries(asObject(before)));
  const is = new Map(Object.entries(asObject(after)));
  const keys = new Set([...was.keys(), ...is.keys()]);
  // An empty object was added or removed.
  if (keys.size === 0) return [path];
  return [...keys].flatMap((key) => compare(was.get(key), is.get(key), joinPath(path, key)));
}

function joinPath(path: string, key: string): string {
  if (!/^[\w-]+$/.test(key)) return `${path}[${JSON.stringify(key)}]`;
  return path === '' ? key : `${path}.${key}`;
}
