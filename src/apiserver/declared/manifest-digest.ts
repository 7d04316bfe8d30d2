import { clientSideManager } from '../../api/declared/declaring-managers.ts';
import { overlaps, type FieldPath } from '../../api/declared/field-path.ts';
import { readOverruled } from '../../api/declared/overruled.ts';
import { isJsonObject, ownProperty, valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { digestValue, withStoredData, type Declaration } from './declarations.ts';
import { listDeclarableParts } from './taken-fields.ts';

/** Recognizes a manifest. Labels and annotations do not count, because tools put a file name or a commit into them. */
export interface ManifestDigest {
  /** The digest of each value, by the digest of its path. */
  readonly values: Readonly<Record<string, string>>;
  /**
   * Set if these are all its values. Otherwise they are those that its manager still owned: the manifest may have fields that
   * a user has changed or cleared, and lack some that admission has added.
   */
  readonly isWhole?: true;
}

/** Adding one of these fields makes another manifest in any case. */
const telling: readonly FieldPath[] = ['description', 'from', 'renamedFrom', 'replaces'].map((key) => [
  'spec',
  key,
]);

export function digestManifest(stored: JsonObject, { manager, values }: Declaration): ManifestDigest {
  if (manager === clientSideManager)
    return { values: digestLeaves(values, listLeaves(values)), isWhole: true };
  const overruled = readOverruled(metadataOf(stored)).filter((one) => one.manager === manager);
  const isKnown = (path: FieldPath): boolean => !overruled.some((one) => overlaps(one.path, path));
  const absent = telling.filter((path) => valueAt(stored, path) === undefined);
  return { values: digestLeaves(values, [...listLeaves(values), ...absent].filter(isKnown)) };
}

export function isSameManifest({ values, isWhole }: ManifestDigest, manifest: JsonObject): boolean {
  const sent = withStoredData(manifest);
  const leaves = listLeaves(sent);
  if (isWhole === true) return digestValue(values) === digestValue(digestLeaves(sent, leaves));
  const paths = [...leaves, ...telling.filter((path) => valueAt(sent, path) !== undefined)];
  return Object.entries(digestLeaves(sent, paths)).every(
    ([path, value]) => (ownProperty(values, path) ?? value) === value,
  );
}

function digestLeaves(object: JsonObject, paths: readonly FieldPath[]): Record<string, string> {
  return Object.fromEntries(
    paths.map((path) => [digestValue(path).slice(0, 8), digestValue(valueAt(object, path)).slice(0, 8)]),
  );
}

function listLeaves(object: JsonObject): readonly FieldPath[] {
  const below = (path: FieldPath): readonly FieldPath[] => {
    const value = valueAt(object, path) ?? [];
    if (isJsonObject(value)) return Object.keys(value).flatMap((key) => below([...path, key]));
    return Array.isArray(value) && value.length === 0 ? [] : [path];
  };
  return listDeclarableParts(object)
    .filter(([part]) => part !== 'metadata')
    .flatMap(below);
}
