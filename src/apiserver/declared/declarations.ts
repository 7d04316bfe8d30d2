import {
  clientSideManager,
  lastAppliedAnnotation,
  listDeclaringEntries,
} from '../../api/declared/declaring-managers.ts';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import {
  asObject,
  isJsonObject,
  listEntries,
  ownProperty,
  valueAt,
  type JsonObject,
} from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { readLastApplied } from '../managed-fields/last-applied.ts';
import { decodeStoredManagers } from '../managed-fields/manager.ts';
import { encodeSorted } from '../managed-fields/sets/encode-sorted.ts';
import { emptySet, union, type FieldSet } from '../managed-fields/sets/field-set.ts';
import { fieldElement } from '../managed-fields/sets/path-element.ts';
import { typeOfStoredKey, typeOfValue, type FieldType } from '../managed-fields/typed/field-type.ts';
import { identifyItems, typeOfItem } from '../managed-fields/typed/list-items.ts';
import { metadataOf } from '../registry/metadata-of.ts';

/** What one tool would send if it applied its manifest again. */
export interface Declaration {
  readonly manager: string;
  readonly values: JsonObject;
}

/**
 * A server-side apply leaves no copy of its manifest, so its values are those of the fields that it still owns. A field that
 * Muster has overruled has Muster's value there, and the record has the manifest's.
 */
export function listDeclarations(stored: JsonObject, type: FieldType): readonly Declaration[] {
  const appliers = decodeStoredManagers(listDeclaringEntries(metadataOf(stored))).map(({ name, fields }) => ({
    manager: name,
    values: asObject(pickFields(stored, isSecret(stored) ? withOwnedData(fields) : fields, type)),
  }));
  const values = readClientSideManifest(stored);
  return values === undefined ? appliers : [...appliers, { manager: clientSideManager, values }];
}

/** A copy of an object may still have the annotation of its original. */
export function readClientSideManifest(object: JsonObject): JsonObject | undefined {
  const last = readLastApplied(object);
  return last !== undefined && valueAt(last, ['metadata', 'name']) === metadataOf(object).name
    ? withStoredData(last)
    : undefined;
}

/** Returns the name of the manager that last applied on the client side. */
export function findClientSideOwner(stored: JsonObject): unknown {
  const path = ['fieldsV1', ...['metadata', 'annotations', lastAppliedAnnotation].map(fieldElement)];
  const entry = metadataOf(stored).managedFields?.find((one) => valueAt(one, path) !== undefined);
  return valueAt(entry, ['manager']);
}

/** Returns a Secret with its `stringData` in `data`, as it is stored, and any other object unchanged. */
export function withStoredData(object: JsonObject): JsonObject {
  const { stringData, ...rest } = object;
  if (!isSecret(object) || !isJsonObject(stringData)) return object;
  const encoded = listEntries(stringData).map(([key, text]) => [
    key,
    typeof text === 'string' ? encodeSecretText(text) : text,
  ]);
  return { ...rest, data: { ...asObject(rest['data']), ...Object.fromEntries(encoded) } };
}

/** Null stands for an absent field, in a manifest as in a merge patch. */
export function digestValue(value: unknown): string {
  return sha256Hex(encodeSorted(value ?? null)).slice(0, 16);
}

export function isSecret({ apiVersion, kind }: JsonObject): boolean {
  return apiVersion === 'v1' && kind === 'Secret';
}

function withOwnedData(fields: FieldSet): FieldSet {
  const texts = fields.children.get(fieldElement('stringData'));
  return texts === undefined
    ? fields
    : union(fields, { ...emptySet, children: new Map([[fieldElement('data'), texts]]) });
}

function pickFields(value: unknown, { children }: FieldSet, type: FieldType): unknown {
  const actual = typeOfValue(type, value);
  if (actual.kind === 'leaf') return value;
  if (actual.kind === 'map')
    return Object.fromEntries(
      // Goes through the manager's fields, because a large map may have thousands of managers.
      [...children].flatMap(([element, below]) => {
        const key = element.slice(fieldElement('').length);
        const member = element === fieldElement(key) ? ownProperty(asObject(value), key) : undefined;
        return member === undefined ? [] : [[key, pickFields(member, below, typeOfStoredKey(actual, key))]];
      }),
    );
  return identifyItems(value, actual).flatMap((item) => {
    const below = children.get(item.element);
    return below === undefined ? [] : [pickFields(item.value, below, typeOfItem(actual))];
  });
}
