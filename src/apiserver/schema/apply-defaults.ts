import { copyJson } from '../../base/copy-json.ts';
import { memoize } from '../../base/memoize.ts';
import { objectMetaSchema } from './builtin/object-meta-schema.ts';
import { childSchema } from './child-schema.ts';
import { isJsonObject, type JsonObject } from '../../base/json-object.ts';
import { mapItems, mapValues, removeKeyMarker } from './map-changed.ts';
import type { OpenApiSchema } from './open-api-schema.ts';

/**
 * Fills in defaults at every level that exists, without creating missing parents. A null in a non-nullable field counts as
 * absent: it is replaced by the default, or dropped. In a list it is kept, for validation to report.
 */
export function applyObjectDefaults(object: JsonObject, schema: OpenApiSchema): JsonObject {
  return defaultKeys(object, schema, true);
}

function defaultValue(value: unknown, schema: OpenApiSchema): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? value : mapItems(value, (item) => defaultValue(item, items));
  }
  if (!isJsonObject(value)) return value;
  return defaultKeys(value, schema, schema['x-kubernetes-embedded-resource'] === true);
}

function defaultKeys(object: JsonObject, schema: OpenApiSchema, isResource: boolean): JsonObject {
  const filled = fillAbsent(object, schema);
  return mapValues(filled, (value, key) => {
    const child = isResource && key === 'metadata' ? objectMetaSchema : childSchema(schema, key);
    if (child === undefined) return value;
    if (value === null && child.nullable !== true) return removeKeyMarker;
    return defaultValue(value, child);
  });
}

function fillAbsent(object: JsonObject, schema: OpenApiSchema): JsonObject {
  let filled: JsonObject | undefined;
  for (const [key, child] of defaultsOf(schema)) {
    const isNull = Object.hasOwn(object, key) && object[key] === null;
    if (Object.hasOwn(object, key) && !(isNull && child.nullable !== true)) continue;
    filled ??= { ...object };
    filled[key] = copyJson(child.default);
  }
  return filled ?? object;
}

/** The few properties that have a default. Memoized, because every object that is read is checked for them. */
const defaultsOf = memoize(({ properties = {} }: OpenApiSchema) =>
  Object.entries(properties).filter(([, child]) => child.default !== undefined),
);
