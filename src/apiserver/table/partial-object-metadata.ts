import { metadataOf } from '../registry/metadata-of.ts';
import type { JsonObject } from '../../base/json-object.ts';

const metaV1 = 'meta.k8s.io/v1';

/** Returns only the object's metadata, for clients that need nothing else. */
export function toPartialObjectMetadata(object: JsonObject, apiVersion = metaV1): JsonObject {
  return { kind: 'PartialObjectMetadata', apiVersion, metadata: object['metadata'] ?? {} };
}

/** Like `toPartialObjectMetadata`, without `managedFields`, which are most of its size. */
export function toMetadataWithoutManagedFields(object: JsonObject, apiVersion: string): JsonObject {
  const { managedFields: _owners, ...metadata } = metadataOf(object);
  return { kind: 'PartialObjectMetadata', apiVersion, metadata };
}

export function toPartialObjectMetadataList(
  items: readonly JsonObject[],
  metadata: JsonObject,
  apiVersion = metaV1,
): JsonObject {
  return {
    kind: 'PartialObjectMetadataList',
    apiVersion,
    metadata,
    items: items.map((item) => toPartialObjectMetadata(item, apiVersion)),
  };
}
