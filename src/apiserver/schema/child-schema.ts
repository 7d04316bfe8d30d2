import type { OpenApiSchema } from './open-api-schema.ts';

/** The schema of one key: its own, or that of all further keys. `undefined` means that none describes it. */
export function childSchema(schema: OpenApiSchema, key: string): OpenApiSchema | undefined {
  const { properties, additionalProperties } = schema;
  if (properties !== undefined && Object.hasOwn(properties, key)) return properties[key];
  return typeof additionalProperties === 'object' ? additionalProperties : undefined;
}

/** Whether keys that no schema describes belong here all the same. */
export function keepsUnknown(schema: OpenApiSchema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true || schema.additionalProperties === true;
}

export interface PlacedSchema {
  readonly schema: OpenApiSchema;
  /** The schema's path in its definition. */
  readonly path: string;
}

/** The schemas below one, each for a `field`, for the values of a map or for the items of a list. */
export function* childrenOf(
  { properties = {}, additionalProperties, items }: OpenApiSchema,
  path: string,
): Generator<PlacedSchema & { readonly role: 'field' | 'item' | 'value' }> {
  for (const [key, schema] of Object.entries(properties)) {
    yield { schema, path: `${path}.properties[${key}]`, role: 'field' };
  }
  if (typeof additionalProperties === 'object') {
    yield { schema: additionalProperties, path: `${path}.additionalProperties`, role: 'value' };
  }
  if (items !== undefined) yield { schema: items, path: `${path}.items`, role: 'item' };
}

/** The schemas that restrict the same value further. */
export function* branchesOf(schema: OpenApiSchema, path: string): Generator<PlacedSchema> {
  for (const keyword of ['allOf', 'anyOf', 'oneOf'] as const) {
    for (const [index, branch] of (schema[keyword] ?? []).entries()) {
      yield { schema: branch, path: `${path}.${keyword}[${index}]` };
    }
  }
  if (schema.not !== undefined) yield { schema: schema.not, path: `${path}.not` };
}
