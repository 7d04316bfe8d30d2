import type { JsonObject } from '../../base/json-object.ts';
import type { OpenApiSchema } from '../schema/open-api-schema.ts';

/** The keywords that OpenAPI v2 lacks. v2 clients look only at the structure, so these are dropped. */
const notInV2 = new Set(['allOf', 'anyOf', 'not', 'nullable', 'oneOf', 'x-kubernetes-validations']);

/** Rewrites a v3 schema for a Swagger document. */
export function toV2Schema(schema: OpenApiSchema): JsonObject {
  const [reference] = schema.allOf ?? [];
  if (reference?.$ref !== undefined) {
    return { ...pick(schema, ['description']), $ref: reference.$ref };
  }
  // Old clients reject fields inside a node that preserves unknown fields, and values that can have two types.
  if (
    schema['x-kubernetes-preserve-unknown-fields'] === true ||
    schema['x-kubernetes-int-or-string'] === true
  ) {
    // Clients find a kind by its group-version-kind extension, so keep that even for a free-form schema.
    const isKind = schema['x-kubernetes-group-version-kind'] !== undefined;
    return pick(schema, [
      ...(isKind ? (['type', 'x-kubernetes-group-version-kind'] as const) : []),
      'description',
      'x-kubernetes-int-or-string',
      'x-kubernetes-preserve-unknown-fields',
    ]);
  }
  const entries = Object.entries(schema)
    .filter(([keyword]) => !notInV2.has(keyword))
    .map(([keyword, value]: [string, unknown]) => [keyword, rewrite(keyword, value)]);
  return Object.fromEntries(entries) as JsonObject;
}

function rewrite(keyword: string, value: unknown): unknown {
  switch (keyword) {
    case 'properties':
      return Object.fromEntries(
        Object.entries(value as Readonly<Record<string, OpenApiSchema>>) // the keyword's value is a map of schemas
          .map(([name, child]) => [name, toV2Schema(child)]),
      );
    case 'items':
      return toV2Schema(value as OpenApiSchema); // the keyword's value is a schema
    case 'additionalProperties':
      return typeof value === 'object' ? toV2Schema(value as OpenApiSchema) : value; // the keyword's value is a schema or a boolean
    default:
      return value;
  }
}

function pick(schema: OpenApiSchema, keywords: readonly (keyof OpenApiSchema)[]): JsonObject {
  return Object.fromEntries(
    keywords.filter((keyword) => schema[keyword] !== undefined).map((keyword) => [keyword, schema[keyword]]),
  );
}
