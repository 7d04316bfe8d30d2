import { isJsonObject, type JsonObject, ownProperty } from '../../../base/json-object.ts';
import type { OpenApiSchema } from '../../schema/open-api-schema.ts';

/** Whether an item can be matched to its old version. Only the keys of a list map allow that. */
export function canCorrelateItems(schema: OpenApiSchema): boolean {
  return schema['x-kubernetes-list-type'] === 'map';
}

export function canCorrelateMembers(schema: OpenApiSchema): boolean {
  return schema['x-kubernetes-map-type'] !== 'atomic';
}

/** Returns a function that finds the old list's item with the same keys. */
export function indexOldItems(schema: OpenApiSchema, old: unknown): (item: unknown) => unknown {
  if (!canCorrelateItems(schema) || !Array.isArray(old)) return () => undefined;
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  // The schema allows only scalars as keys.
  const identify = (item: JsonObject): string =>
    JSON.stringify(keys.map((key) => [typeof item[key], String(ownProperty(item, key))]));
  const byKeys = new Map<string, unknown>();
  for (const item of old.filter(isJsonObject)) {
    const identity = identify(item);
    if (!byKeys.has(identity)) byKeys.set(identity, item);
  }
  return (item) => (isJsonObject(item) ? byKeys.get(identify(item)) : undefined);
}
