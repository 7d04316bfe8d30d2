import { isDeepStrictEqual } from 'node:util';
import { clientSideManager } from '../../api/declared/declaring-managers.ts';
import type { FieldPath } from '../../api/declared/field-path.ts';
import { asObject, isJsonObject, ownProperty, valueAt, type JsonObject } from '../../base/json-object.ts';
import { compareValues } from '../managed-fields/typed/compare-values.ts';
import { isEmptySet } from '../managed-fields/sets/field-set.ts';
import {
  entriesOf,
  typeOfStoredKey,
  typeOfValue,
  type FieldType,
} from '../managed-fields/typed/field-type.ts';
import { mergeValues } from '../managed-fields/typed/merge-values.ts';
import type { Declaration } from './declarations.ts';

export interface ObjectChange {
  readonly stored: JsonObject;
  readonly object: JsonObject;
  readonly type: FieldType;
}

/** The other metadata, such as finalizers, belongs to the controllers. */
const declaredMetadata = ['labels', 'annotations'];
const undeclared = new Set(['apiVersion', 'kind', 'metadata', 'status']);

/** Returns the parts of an object that a manifest declares: `spec` or the like, the labels and the annotations. */
export function listDeclarableParts(...objects: readonly JsonObject[]): readonly FieldPath[] {
  const keys = new Set(
    objects.flatMap((object) => Object.keys(object)).filter((key) => !undeclared.has(key)),
  );
  return [...[...keys].map((key) => [key]), ...declaredMetadata.map((key) => ['metadata', key])];
}

/**
 * Returns the fields that the write changes, and that the declaration would then change again. A list counts as one field,
 * and so does an object that the write removes, because a part of either would be another request.
 */
export function listTakenFields(change: ObjectChange, declaration: Declaration): readonly FieldPath[] {
  return listDeclarableParts(declaration.values).flatMap((path) => [
    ...findTaken(change, declaration, { path, type: typeAt(change.type, path), isPart: true }),
  ]);
}

interface Field {
  readonly path: FieldPath;
  readonly type: FieldType;
  /** Whether the field is one of `listDeclarableParts`, whose keys count separately even if it is removed. */
  readonly isPart: boolean;
}

function* findTaken(change: ObjectChange, declaration: Declaration, field: Field): Generator<FieldPath> {
  const { path, type, isPart } = field;
  const declared = valueAt(declaration.values, path);
  const after = valueAt(change.object, path);
  if (declared === undefined) return;
  const actual = typeOfValue(type, declared);
  if (actual.kind === 'map' && isJsonObject(declared) && (isPart || isJsonObject(after))) {
    for (const [key] of entriesOf(declared))
      yield* findTaken(change, declaration, {
        path: [...path, key],
        type: typeOfStoredKey(actual, key),
        isPart: false,
      });
    return;
  }
  // A map is compared by its declared keys only, because it may have thousands of managers.
  if (isDeepStrictEqual(valueAt(change.stored, path), after)) return;
  if (wouldChange(declaration.manager, { declared, after, type })) yield path;
}

function wouldChange(
  manager: string,
  {
    declared,
    after,
    type,
  }: { readonly declared: unknown; readonly after: unknown; readonly type: FieldType },
): boolean {
  // A client-side apply replaces a list. A server-side apply keeps the items of other managers.
  if (manager === clientSideManager) return !isDeepStrictEqual(declared ?? undefined, after);
  const { added, changed, removed } = compareValues(after, mergeValues(after, declared, type), type);
  return ![added, changed, removed].every(isEmptySet);
}

function typeAt(root: FieldType, path: FieldPath): FieldType {
  return path.reduce((type, key) => {
    const actual = typeOfValue(type, {});
    return actual.kind === 'map' ? typeOfStoredKey(actual, key) : type;
  }, root);
}

/** Returns the paths at which two values differ. It goes into the objects that both have, but not into lists. */
export function listChangedPaths(before: unknown, after: unknown, path: FieldPath): readonly FieldPath[] {
  if (isDeepStrictEqual(before, after)) return [];
  const isPart = path.length <= (path[0] === 'metadata' ? 2 : 1);
  const hasKeys = isJsonObject(before) && isJsonObject(after);
  if (!hasKeys && !(isPart && isJsonObject(before ?? after))) return [path];
  const left = asObject(before);
  const right = asObject(after);
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].flatMap((key) =>
    listChangedPaths(ownProperty(left, key), ownProperty(right, key), [...path, key]),
  );
}
