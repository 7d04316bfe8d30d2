import { apiError } from '../../api/api-error.ts';
import type { Store, StoredEntry } from '../../consensus/store/store.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { generateName } from '../registry/prepare-object.ts';
import { notFound } from '../registry/refusals.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { type NamespacedName, storageKey } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ResourceContext } from './resource-context.ts';

/** Returns the object's name and namespace from the URL. */
export function namespacedNameOf({ info }: ResourceContext): NamespacedName {
  if (info.name === undefined) throw apiError('BadRequest', 'name must be provided');
  return { name: info.name, namespace: info.namespace };
}

/** Returns a new object's place, with its own name or one generated from `generateName`. */
export function namespacedNameForCreate({ info }: ResourceContext, object: JsonObject): NamespacedName {
  const { name = '', generateName: prefix = '' } = metadataOf(object) as Partial<
    ReturnType<typeof metadataOf>
  >;
  const chosen = name === '' && prefix !== '' ? generateName(prefix) : name;
  return { name: chosen, namespace: info.namespace };
}

/** The stored object; throws the 404 when there is none. */
export function requireStoredObject(
  { store }: { readonly store: Store },
  kind: ResourceKind,
  place: NamespacedName,
): { readonly entry: StoredEntry; readonly stored: JsonObject } {
  const entry = store.get(storageKey(kind.prefix, place));
  if (entry === undefined) throw notFound(kind, place.name);
  return { entry, stored: kind.codec.decode(entry) };
}

/** An empty namespace in the body means the one of the URL. */
export function checkNamespaceMatches({ info, kind }: ResourceContext, object: JsonObject): void {
  const given = metadataOf(object).namespace ?? '';
  // A namespace on a cluster-scoped object is left for validation to reject, as a field error.
  if (given === '' || !kind.served.namespaced || given === info.namespace) return;
  const message = 'the namespace of the provided object does not match the namespace sent on the request';
  throw apiError('BadRequest', message);
}

export function checkNameMatches(place: NamespacedName, object: JsonObject): void {
  const { name = '' } = metadataOf(object) as { name?: string };
  if (name === place.name) return;
  const message =
    name === ''
      ? `the name of the object (${place.name} based on URL) was undeterminable: name must be provided`
      : `the name of the object (${name}) does not match the name on the URL (${place.name})`;
  throw apiError('BadRequest', message);
}

/** `uid` is that of the stored object, if there is one. */
export function checkUidIsKept({ served }: ResourceKind, input: JsonObject, uid: string | undefined): void {
  const { uid: given = '', name } = metadataOf(input);
  if (given === '' || given === uid) return;
  throw invalidObject(served, name, [fieldCause.invalid('metadata.uid', given, 'field is immutable')]);
}
