import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { countFields } from '../../../src/apiserver/registry/limit-fields.ts';

/** Just within the limits of an object and of a body. */
export const manyFields = 49_000;
export const manyChars = 3_000_000;

export interface LargeValue {
  /** The field that is large, and how. */
  readonly name: string;
  readonly build: () => unknown;
}

export function listOf<T>(count: number, build: (word: string) => T): T[] {
  return Array.from({ length: count }, (_, index) => build(`k${index}`));
}

export function mapOf(count: number, build: (word: string) => unknown, prefix = ''): Record<string, unknown> {
  return Object.fromEntries(listOf(count, (word) => [prefix + word, build(word)]));
}

export function nest(depth: number, inner: unknown, key = 'a'): unknown {
  return depth === 0 ? inner : { [key]: nest(depth - 1, inner, key) };
}

/** A value that has only the required fields. */
export function buildSmall(schema: OpenApiSchema, word = 'a'): unknown {
  const { type, required = [], properties = {}, items = {}, minItems = 0, minimum = 1 } = schema;
  if (schema.enum !== undefined) return schema.enum[0];
  if (type === 'array') return listOf(minItems, (one) => buildSmall(items, one));
  if (type === 'object')
    return Object.fromEntries(required.map((key) => [key, buildSmall(properties[key] ?? {}, word)]));
  if (type === 'boolean') return true;
  return type === 'integer' || type === 'number' ? minimum : word;
}

/** For each list, map and text of the schema, values in which that one field is as large as the API lets it be. */
export function listLargeValues(schema: OpenApiSchema, path = ''): readonly LargeValue[] {
  const { properties = {}, items, additionalProperties: values } = schema;
  const within = (
    inner: OpenApiSchema,
    step: string,
    wrap: (value: unknown) => unknown,
  ): readonly LargeValue[] =>
    listLargeValues(inner, path + step).map(({ name, build }) => ({ name, build: () => wrap(build()) }));
  return [
    ...Object.entries(listOwnShapes(schema)).map(([shape, build]) => ({ name: `${path}: ${shape}`, build })),
    ...Object.entries(properties).flatMap(([key, inner]) =>
      within(inner, `.${key}`, (value) => ({ ...(buildSmall(schema) as object), [key]: value })),
    ),
    ...(items === undefined ? [] : within(items, '[]', (value) => [value])),
    ...(typeof values === 'object' ? within(values, '.*', (value) => ({ a: value })) : []),
  ];
}

function listOwnShapes(schema: OpenApiSchema): Record<string, () => unknown> {
  const { type, items, additionalProperties: values, pattern, format } = schema;
  const fitting = (inner: OpenApiSchema): number =>
    Math.floor(manyFields / (1 + countFields(buildSmall(inner))));
  if (items !== undefined)
    return { 'many items': () => listOf(fitting(items), (word) => buildSmall(items, word)) };
  if (typeof values === 'object')
    return { 'many keys': () => mapOf(fitting(values), (word) => buildSmall(values, word)) };
  if (schema['x-kubernetes-preserve-unknown-fields'] === true)
    return {
      'many keys deep down': () =>
        nest(
          900,
          mapOf(manyFields - 900, () => 1),
        ),
    };
  if (type !== 'string' && schema['x-kubernetes-int-or-string'] !== true) return {};
  const isParsed = (pattern ?? format ?? schema['x-kubernetes-validations']) !== undefined;
  return { [isParsed ? 'a long text to match' : 'a long text']: () => `${'1'.repeat(manyChars)}!` };
}
