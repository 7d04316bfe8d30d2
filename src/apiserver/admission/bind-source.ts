import type { Instance } from '../../api/generated/instance.ts';
import { instances, transfers } from '../../api/generated/resources.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { formatSourceBinding, readSourceBinding, sourceAnnotation } from '../../api/source-binding.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

interface Source {
  readonly resource: Resource<KubernetesObject>;
  readonly name: string;
}

/** For each kind of request, the object that it deletes later. `spec.replaces` of a Snapshot acts within its own write. */
const sourceFinders = new Map<string, (object: JsonObject) => Source | undefined>([
  [prefixOf(instances), findRenamedInstance],
  [prefixOf(transfers), findMovedObject],
]);

/** Binds a rename or a move to the UID of its source. No later write changes that, except a Transfer's new `spec.request`. */
export const admitSourceBinding: AdmissionRule = (
  { kind, object, place, stored, subresource },
  { store },
) => {
  const findSource = sourceFinders.get(kind.prefix);
  if (findSource === undefined || object === undefined || subresource !== undefined) return undefined;
  const source = findSource(object);
  if (source === undefined) return withBinding(object, undefined);
  const request = ['spec', 'request'];
  if (stored !== undefined && valueAt(stored, request) === valueAt(object, request))
    return withBinding(object, metadataOf(stored).annotations?.[sourceAnnotation]);
  // A given binding only narrows the request: permissions are checked for the name.
  if (stored === undefined && readSourceBinding(metadataOf(object), source.name) !== undefined)
    return undefined;
  const named = { ...place, name: source.name };
  const uid = viewStore(store).get(source.resource, named)?.metadata.uid;
  // This member may not have seen the source yet.
  const absence = { key: storageKey(prefixOf(source.resource), named), revision: 0 };
  return {
    ...withBinding(object, formatSourceBinding(source.name, uid)),
    conditions: uid === undefined ? [absence] : [],
  };
};

function findRenamedInstance(object: JsonObject): Source | undefined {
  const name = (object as unknown as Instance).spec.renamedFrom; // validated before admission
  return name === undefined ? undefined : { resource: instances, name };
}

/** A source in a linked cluster is not known here. It is bound when the Transfer first reads it. */
function findMovedObject(object: JsonObject): Source | undefined {
  const { from, mode, of } = (object as unknown as Transfer).spec; // validated before admission
  return mode === 'Move' && from === undefined
    ? { resource: snapshotSources[of.kind], name: of.name }
    : undefined;
}

function withBinding(
  object: JsonObject,
  binding: string | undefined,
): { readonly object: JsonObject } | undefined {
  const { annotations: { [sourceAnnotation]: given, ...others } = {}, ...metadata } = metadataOf(object);
  if (given === binding) return undefined;
  const annotations = binding === undefined ? others : { ...others, [sourceAnnotation]: binding };
  const isEmpty = Object.keys(annotations).length === 0;
  return { object: withMetadata(object, isEmpty ? metadata : { ...metadata, annotations }) };
}
