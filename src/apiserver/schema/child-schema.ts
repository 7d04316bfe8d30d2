import type { OpenApiSchema } from './open-api-schema.ts';

/** Returns the schema of one key, from `properties` or else `additionalProperties`, or undefined if there is none. */
export function childSchema(schema: OpenApiSchema, key: string): OpenApiSchema | undefined {
  const { properties, additionalProperties } = schema;
  if (properties !== undefined && Object.hasOwn(properties, key)) return properties[key];
  return typeof additionalProperties === 'object' ? additionalProperties : undefined;
}

/** Whether keys without a schema are kept. */
export function preservesUnknownFields(schema: OpenApiSchema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true || schema.additionalProperties === true;
}

export interface SchemaWithPath {
  readonly schema: OpenApiSchema;
  /** The schema's path in its CRD. */
  readonly path: string;
}

/** Yields the child schemas: those of each `field`, of a map's values and of a list's items. */
export function* childrenOf(
  { properties = {}, additionalProperties, items }: OpenApiSchema,
  path: string,
): Generator<SchemaWithPath & { readonly role: 'field' | 'item' | 'value' }> {
  for (const [key, schema] of Object.entries(properties)) {
    yield { schema, path: `${path}.properties[${key}]`, role: 'field' };
  }
  if (typeof additionalProperties === 'object') {
    yield { schema: additionalProperties, path: `${path}.additionalProperties`, role: 'value' };
  }
  if (items !== undefined) yield { schema: items, path: `${path}.items`, role: 'item' };
}

/** Yields the schemas of `allOf`, `anyOf`, `oneOf` and `not`, which further restrict the same value. */
export function* branchesOf(schema: OpenApiSchema, path: string): Generator<SchemaWithPath> {
  for (const keyword of ['allOf', 'anyOf', 'oneOf'] as const) {
    for (const [index, branch] of (schema[keyword] ?? []).entries()) {
      yield { schema: branch, path: `${path}.${keyword}[${index}]` };
    }
  }
  if (schema.not !== undefined) yield { schema: schema.not, path: `${path}.not` };
}
