import type { StatusCause } from '../../api/api-error.ts';
import { findConfigEntryProblem } from '../../api/instance/config-keys.ts';
import { memoize } from '../../base/memoize.ts';
import { encodeSorted } from '../managed-fields/sets/encode-sorted.ts';
import { childrenOf, childSchema } from './child-schema.ts';
import { fieldCause } from './field-cause.ts';
import { childPath, indexPath } from './field-path.ts';
import { type JsonObject, isJsonObject, ownProperty, listEntries } from '../../base/json-object.ts';
import { validateMetaMaps } from './object-meta.ts';
import type { OpenApiSchema } from './open-api-schema.ts';

/**
 * Checks what JSON Schema cannot express: duplicate items in sets and list maps, embedded resources, and values that this
 * release does not support. Accepting and ignoring those would be worse, because the object would appear to work.
 */
export function checkValueRules(value: unknown, schema: OpenApiSchema, path = ''): StatusCause[] {
  const served = schema['x-muster-served'];
  if (served?.length === 0) return [fieldCause.forbidden(path, 'not supported by this release')];
  if (Array.isArray(value)) {
    const { items } = schema;
    const duplicates = duplicatesOf(value, schema, path);
    if (items === undefined) return duplicates;
    return duplicates.concat(
      value.flatMap((item, index) => checkValueRules(item, items, indexPath(path, index))),
    );
  }
  if (isJsonObject(value)) return checkObject(value, schema, path);
  // A value that is not in the enum at all already gets an enum error.
  if (served === undefined || served.includes(value) || schema.enum?.includes(value) === false) return [];
  return [fieldCause.notServed(path, value, served)];
}

/** Whether the schema or one below it has such a rule. Most have none, and their values need not be visited. */
const hasRules: (schema: OpenApiSchema) => boolean = memoize(
  (schema: OpenApiSchema) =>
    schema['x-muster-served'] !== undefined ||
    schema['x-kubernetes-embedded-resource'] === true ||
    (schema['x-kubernetes-list-type'] ?? 'atomic') !== 'atomic' ||
    childrenOf(schema, '').some((child) => hasRules(child.schema)),
);

function checkObject(object: JsonObject, schema: OpenApiSchema, path: string): StatusCause[] {
  const served = schema['x-muster-served'];
  return [
    ...(schema['x-kubernetes-embedded-resource'] === true ? checkResource(object, path) : []),
    ...(served === undefined ? [] : findUnservedKeys(object, served.map(String), path)),
    ...listEntries(object).flatMap(([key, member]) => {
      const child = childSchema(schema, key);
      return child === undefined || !hasRules(child)
        ? []
        : checkValueRules(member, child, childPath(path, key));
    }),
  ];
}

/** Checks the keys of a map, which a structural schema cannot restrict. */
function findUnservedKeys(map: JsonObject, prefixes: readonly string[], path: string): StatusCause[] {
  return listEntries(map).flatMap((entry) => {
    const problem = findConfigEntryProblem(entry, prefixes);
    return problem === undefined ? [] : [fieldCause.forbidden(childPath(path, entry[0]), problem)];
  });
}

/** An embedded resource must have an apiVersion, a kind and valid metadata. */
function checkResource(resource: JsonObject, path: string): StatusCause[] {
  const empty = ['apiVersion', 'kind'].filter((key) => ownProperty(resource, key) === '');
  const metadata = ownProperty(resource, 'metadata');
  return [
    ...empty.map((key) => fieldCause.required(childPath(path, key), 'must not be empty')),
    ...(isJsonObject(metadata) ? validateMetaMaps(metadata, childPath(path, 'metadata')) : []),
  ];
}

function duplicatesOf(items: readonly unknown[], schema: OpenApiSchema, path: string): StatusCause[] {
  const type = schema['x-kubernetes-list-type'];
  if (type !== 'set' && type !== 'map') return [];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const seen = new Set<string>();
  return items.flatMap((item, index) => {
    const identity = type === 'set' ? item : pickKeys(item, keys);
    const text = encodeSorted(identity);
    if (seen.has(text)) return [fieldCause.duplicate(indexPath(path, index), identity)];
    seen.add(text);
    return [];
  });
}

function pickKeys(item: unknown, keys: readonly string[]): unknown {
  if (!isJsonObject(item)) return item;
  return Object.fromEntries(keys.map((key) => [key, ownProperty(item, key)]));
}
