// An object uses a small part of its kind's schema, and kinds have parts in common (metadata, conditions, devices).
// Compiling a whole schema takes up to a second and tens of megabytes, so each part is compiled when a value first needs it.
import { hash } from 'node:crypto';
import { Ajv, type ErrorObject } from 'ajv';
import { RE2JS } from 're2js';
import { asObject, isJsonObject, type JsonObject } from '../../base/json-object.ts';
import { integerFormats, stringFormats } from './value-formats.ts';

type Validate = (value: unknown) => readonly ErrorObject[];

/**
 * A custom keyword that replaces `properties`. It reports a single error that wraps the properties' errors, because ajv
 * rewrites the errors of a custom keyword.
 */
const lazyKeyword = 'x-muster-lazy-properties';
const maxCached = 4_096;
const cache = new Map<string, Validate>();
/**
 * One compiler for each value of `allErrors`. A compiler retains all that it has compiled, so it is dropped with the cache.
 */
const compilers = new Map<boolean, Ajv>();

/** `schema` comes from `toJsonSchema`. The errors are those that ajv would report for the whole schema. */
export function compileLazily(schema: JsonObject, allErrors: boolean): Validate {
  const key = hash('sha256', JSON.stringify([allErrors, schema]), 'base64');
  if (cache.size >= maxCached) {
    cache.clear();
    compilers.clear();
  }
  const validate = cache.get(key) ?? compile(schema, allErrors);
  cache.set(key, validate);
  return validate;
}

function compile(schema: JsonObject, allErrors: boolean): Validate {
  const ajv = compilers.get(allErrors) ?? buildAjv(allErrors);
  compilers.set(allErrors, ajv);
  const validate = ajv.compile(deferProperties(schema));
  return (value) => {
    if (validate(value)) return [];
    const errors = validate.errors ?? [];
    // Clear the validator's errors, which would keep the validated value in memory.
    validate.errors = null;
    return errors.flatMap(unwrap);
  };
}

function deferProperties({ properties, ...schema }: JsonObject): JsonObject {
  const { additionalProperties, items } = schema;
  const names = Object.keys(asObject(properties));
  return {
    ...schema,
    ...(names.length > 0 && { [lazyKeyword]: properties }),
    ...(isJsonObject(additionalProperties) && {
      // Keep the property names, because they determine which properties are additional.
      properties: Object.fromEntries(names.map((name) => [name, true])),
      additionalProperties: deferProperties(additionalProperties),
    }),
    ...(isJsonObject(items) && { items: deferProperties(items) }),
  };
}

function unwrap(error: ErrorObject): readonly ErrorObject[] {
  if (error.keyword !== lazyKeyword) return [error];
  const parent = error.schemaPath.slice(0, -lazyKeyword.length);
  return (error.params['found'] as readonly Found[]).flatMap(({ name, errors }) => {
    const step = name.replaceAll('~', '~0').replaceAll('/', '~1');
    return errors.map((inner) => ({
      ...inner,
      instancePath: `${error.instancePath}/${step}${inner.instancePath}`,
      schemaPath: `${parent}properties/${encodeURIComponent(step)}${inner.schemaPath.slice('#'.length)}`,
    }));
  });
}

interface Found {
  readonly name: string;
  readonly errors: readonly ErrorObject[];
}

type Check = ((object: JsonObject) => boolean) & { errors?: Partial<ErrorObject>[] };

function compileProperties(properties: Readonly<Record<string, JsonObject>>, allErrors: boolean): Check {
  const parts = Object.entries(properties).map(
    ([name, schema]): { name: string; schema: JsonObject; validate?: Validate } => ({ name, schema }),
  );
  const check: Check = (object) => {
    const found: Found[] = [];
    for (const part of parts) {
      const { name } = part;
      if (object[name] === undefined || !Object.hasOwn(object, name)) continue;
      const errors = (part.validate ??= compileLazily(part.schema, allErrors))(object[name]);
      if (errors.length === 0) continue;
      found.push({ name, errors });
      if (!allErrors) break;
    }
    if (found.length > 0) check.errors = [{ keyword: lazyKeyword, params: { found } }];
    return found.length === 0;
  };
  return check;
}

function buildAjv(allErrors: boolean): Ajv {
  const ajv = new Ajv({
    allErrors,
    verbose: true,
    // `translateAjvErrors` writes the messages.
    messages: false,
    strict: false,
    // A CRD's schema was already validated when the CRD was written.
    validateSchema: false,
    meta: false,
    // Values must have the CRD's types, and are never coerced.
    coerceTypes: false,
    ownProperties: true,
    // The optimizer takes as long as the rest of the compiler, and V8 does the same work.
    code: { regExp: compilePattern, optimize: false },
    keywords: [
      {
        keyword: lazyKeyword,
        type: 'object',
        before: 'properties',
        compile: (properties: Readonly<Record<string, JsonObject>>) =>
          compileProperties(properties, allErrors),
      },
    ],
  });
  for (const [name, validate] of Object.entries(stringFormats))
    ajv.addFormat(name, { type: 'string', validate });
  for (const [name, validate] of Object.entries(integerFormats))
    ajv.addFormat(name, { type: 'number', validate });
  return ajv;
}

/** Uses RE2, as Kubernetes does, for the same dialect and linear time with any pattern in a CRD. */
const compilePattern = Object.assign(
  (pattern: string) => {
    const compiled = RE2JS.compile(pattern);
    // ajv caches patterns by `toString()`. Without it, every pattern of a schema would be treated as the first one.
    return { test: (text: string) => compiled.test(text), toString: () => pattern };
  },
  { code: 're2' },
);
