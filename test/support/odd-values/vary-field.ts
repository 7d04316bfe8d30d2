// Builds specs in which one field has an unusual value, and the fields around it what that one needs.
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { ownProperty, asObject, isJsonObject } from '../../../src/base/json-object.ts';
import { listOddValues } from './odd-values.ts';

export interface Field {
  /** `*` stands for an entry of a list or a map. */
  readonly path: readonly string[];
  readonly schema: OpenApiSchema;
}

export interface Choices {
  readonly random: () => number;
  /** Returns values that work for a field whose rules the schema does not express. */
  readonly findExamples: (field: Field) => readonly unknown[] | undefined;
  /** The share of the optional fields around the varied one that are added or removed. */
  readonly noise: number;
}

const oddKeys = ['a', '__proto__', 'constructor', '0', 'A b', 'a/b', 'x'.repeat(63), 'é'];

export function listFields(schema: OpenApiSchema, path: readonly string[] = []): readonly Field[] {
  const entry = findEntrySchema(schema);
  if (entry !== undefined) return listFields(entry, [...path, '*']);
  if (schema.properties === undefined) return [{ path, schema }];
  return Object.entries(schema.properties).flatMap(([name, one]) => listFields(one, [...path, name]));
}

export function pick<T>(values: readonly T[], random: () => number): T {
  return values[Math.floor(random() * values.length)];
}

/** Returns `base` with `value` at the path `rest` below the field. */
export function varyField(
  { path, schema }: Field,
  base: unknown,
  { rest, value }: { readonly rest: readonly string[]; readonly value: unknown },
  choices: Choices,
): unknown {
  if (rest.length === 0) return value;
  const [step = '', ...below] = rest;
  const vary = (inner: OpenApiSchema, former: unknown) =>
    varyField({ path: [...path, step], schema: inner }, former, { rest: below, value }, choices);
  const entry = findEntrySchema(schema);
  if (entry !== undefined && schema.type === 'array')
    return [vary(entry, Array.isArray(base) ? base[0] : undefined)];
  if (entry !== undefined) {
    const prefixes = (schema['x-muster-served'] ?? ['']) as readonly string[];
    const keys =
      choices.findExamples({ path, schema }) ?? oddKeys.map((key) => pick(prefixes, choices.random) + key);
    return { [String(pick(keys, choices.random))]: vary(entry, Object.values(asObject(base))[0]) };
  }
  const others = fillObject(
    { path, schema },
    base,
    choices,
    below.length <= 1 ? choices.noise : choices.noise / 8,
  );
  // A device's settings count only with its type.
  const types =
    schema.properties?.['type']?.enum?.filter((type) => step.startsWith(String(type).split('-')[0])) ?? [];
  const type = types.length > 0 && { type: pick(types, choices.random) };
  const inner = ownProperty(schema.properties ?? {}, step) ?? {};
  return { ...others, ...type, [step]: vary(inner, others[step]) };
}

function fillObject({ path, schema }: Field, base: unknown, choices: Choices, noise: number) {
  const { properties = {}, required = [] } = schema;
  const given = asObject(base);
  // A large object would otherwise get so many fields that one of them is always refused.
  const share = noise * Math.min(1, 4 / Object.keys(properties).length);
  const entries = Object.entries(properties).flatMap(([name, one]): [string, unknown][] => {
    const isGiven = Object.hasOwn(given, name);
    const isToggled = choices.random() < share;
    if (!required.includes(name) && isGiven === isToggled) return [];
    const isKept = isGiven && (!isToggled || isJsonObject(given[name]));
    return [[name, isKept ? given[name] : buildPlain({ path: [...path, name], schema: one }, choices)]];
  });
  return Object.fromEntries(entries);
}

function buildPlain(field: Field, choices: Choices): unknown {
  const { path, schema } = field;
  const entry = findEntrySchema(schema);
  if (entry !== undefined)
    return schema.type === 'array' ? [buildPlain({ path: [...path, '*'], schema: entry }, choices)] : {};
  if (schema.properties !== undefined) return fillObject(field, undefined, choices, choices.noise);
  const isFreeText =
    schema.type === 'string' && (schema.enum ?? schema.format ?? schema.pattern) === undefined;
  return pick(choices.findExamples(field) ?? (isFreeText ? ['a'] : listOddValues(schema)), choices.random);
}

function findEntrySchema({ additionalProperties, items }: OpenApiSchema): OpenApiSchema | undefined {
  return items ?? (typeof additionalProperties === 'object' ? additionalProperties : undefined);
}
