import { omitUndefined, type JsonObject } from '../../base/json-object.ts';
import type { OpenApiSchema } from './open-api-schema.ts';
import { integerFormats, stringFormats } from './value-formats.ts';

/** Keywords that mean the same in OpenAPI v3 and in JSON Schema. */
const sameKeywords = [
  'maxItems',
  'maxLength',
  'maxProperties',
  'maximum',
  'minItems',
  'minLength',
  'minProperties',
  'minimum',
  'multipleOf',
  'required',
  'uniqueItems',
  'x-muster-served', // ajv ignores this keyword, but includes it in an error's parent schema
] as const;

/**
 * Converts an OpenAPI v3 schema into the JSON Schema that ajv checks, keeping only value validation. Pruning, defaults and
 * list types have their own code, because ajv's semantics for them differ.
 */
export function toJsonSchema(schema: OpenApiSchema): JsonObject {
  return {
    ...omitUndefined(Object.fromEntries(sameKeywords.map((keyword) => [keyword, schema[keyword]]))),
    ...typeOf(schema),
    ...limitsOf(schema),
    ...patternOf(schema),
    ...childrenOf(schema),
    ...junctorsOf(schema),
  };
}

function typeOf(schema: OpenApiSchema): JsonObject {
  const types = schema['x-kubernetes-int-or-string'] === true ? ['integer', 'string'] : typesOf(schema);
  // Kubernetes reads an empty enum as none, and ajv refuses it.
  const values = schema.enum?.length === 0 ? undefined : schema.enum;
  const isNullable = schema.nullable === true;
  return {
    ...(types.length === 0 ? {} : { type: isNullable ? [...types, 'null'] : types }),
    ...(values === undefined ? {} : { enum: isNullable ? [...values, null] : values }),
    ...formatOf(schema),
  };
}

function typesOf({ type }: OpenApiSchema): string[] {
  return type === undefined || type === '' ? [] : [type];
}

function formatOf({ type, format }: OpenApiSchema): JsonObject {
  if (format === undefined) return {};
  const known = type === 'integer' || type === 'number' ? integerFormats : stringFormats;
  return Object.hasOwn(known, format) ? { format } : {};
}

/** OpenAPI 3.0 marks a limit as exclusive with a boolean. JSON Schema uses a separate numeric keyword. */
function limitsOf(schema: OpenApiSchema): JsonObject {
  return omitUndefined({
    exclusiveMinimum: schema.exclusiveMinimum === true ? schema.minimum : undefined,
    exclusiveMaximum: schema.exclusiveMaximum === true ? schema.maximum : undefined,
  });
}

const alwaysMatchedChars = 4_096;

/** A string that is far too long is not matched against the pattern as well, because that would be slow. */
function patternOf({ pattern, maxLength }: OpenApiSchema): JsonObject {
  if (pattern === undefined || maxLength === undefined) return omitUndefined({ pattern });
  return { if: { minLength: Math.max(maxLength, alwaysMatchedChars) + 1 }, else: { pattern } };
}

function childrenOf({ properties, additionalProperties, items }: OpenApiSchema): JsonObject {
  const children: JsonObject = {};
  if (properties !== undefined) {
    children['properties'] = Object.fromEntries(
      Object.entries(properties).map(([key, child]) => [key, toJsonSchema(child)]),
    );
  }
  if (typeof additionalProperties === 'object') {
    children['additionalProperties'] = toJsonSchema(additionalProperties);
  }
  if (items !== undefined) children['items'] = toJsonSchema(items);
  return children;
}

function junctorsOf(schema: OpenApiSchema): JsonObject {
  const junctors: JsonObject = {};
  for (const keyword of ['allOf', 'anyOf', 'oneOf'] as const) {
    const branches = schema[keyword];
    // The only anyOf allowed on an int-or-string merely repeats "integer or string".
    if (branches === undefined || branches.length === 0 || isIntOrString(schema, keyword)) continue;
    junctors[keyword] = branches.map(toJsonSchema);
  }
  if (schema.not !== undefined) junctors['not'] = toJsonSchema(schema.not);
  return junctors;
}

function isIntOrString(schema: OpenApiSchema, keyword: string): boolean {
  if (schema['x-kubernetes-int-or-string'] !== true || keyword !== 'anyOf') return false;
  return schema.anyOf?.map(({ type }) => type).join() === 'integer,string';
}
