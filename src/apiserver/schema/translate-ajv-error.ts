import type { ErrorObject } from 'ajv';
import type { StatusCause } from '../../api/api-error.ts';
import { fieldCause } from './field-cause.ts';
import { childPath, indexPath } from './field-path.ts';
import { isJsonObject, valueAt } from '../../base/json-object.ts';
import { encodeJson } from './encode-json.ts';

/** An ajv error, with its path and in Kubernetes' wording. */
export interface TranslatedError {
  readonly cause: StatusCause;
  /** The keys and indexes from the root to the invalid value. */
  readonly place: readonly string[];
}

/**
 * The number of errors is limited, because more would not be read, and comparing each with its possible alternatives
 * takes quadratic time.
 */
const maxErrors = 1_000;

export function translateAjvErrors(errors: readonly ErrorObject[], root: unknown): TranslatedError[] {
  return bestBranches(errors.slice(0, maxErrors)).map((error) => {
    const place = parsePointer(error.instancePath);
    return { cause: translate(error, formatField(place, root)), place };
  });
}

/** `/spec/ports/0/name` → `spec.ports[0].name`. Only the value shows whether digits are an index or a key. */
function formatField(place: readonly string[], root: unknown): string {
  let value = root;
  let path = '';
  for (const key of place) {
    path = Array.isArray(value) ? indexPath(path, Number(key)) : childPath(path, key);
    value = valueAt(value, [key]);
  }
  return path;
}

function parsePointer(pointer: string): string[] {
  return pointer
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));
}

const branchingKeywords = new Set(['anyOf', 'oneOf']);

/**
 * For an anyOf or oneOf, reports only the branch with the fewest errors. Those of the other branches would be alternatives,
 * not additional problems.
 */
function bestBranches(errors: readonly ErrorObject[]): readonly ErrorObject[] {
  let kept = errors.filter(({ keyword }) => keyword !== 'if' && keyword !== 'propertyNames');
  for (const junctor of errors.filter(({ keyword }) => branchingKeywords.has(keyword))) {
    const prefix = `${junctor.schemaPath}/`;
    const inside = (error: ErrorObject): boolean =>
      error.schemaPath.startsWith(prefix) && error.instancePath.startsWith(junctor.instancePath);
    const branches = Map.groupBy(kept.filter(inside), ({ schemaPath }) =>
      schemaPath.slice(prefix.length).replace(/\/.*$/su, ''),
    );
    const [closest] = [...branches.values()].toSorted((left, right) => left.length - right.length);
    kept = kept.filter((error) => !inside(error) || closest?.includes(error) === true);
  }
  return kept;
}

function translate(error: ErrorObject, path: string): StatusCause {
  const field = path === '' ? '<nil>' : path;
  const value: unknown = error.data;
  const params = error.params as Readonly<Record<string, unknown>>; // ajv types params as any
  switch (error.keyword) {
    case 'required':
      return fieldCause.required(childPath(path, String(params['missingProperty'])));
    case 'type':
      return translateType(error, path);
    case 'enum':
      return fieldCause.notSupported(
        field,
        value,
        supportedValues(error.parentSchema?.['x-muster-served'] ?? params['allowedValues']),
      );
    case 'format':
      return fieldCause.typeInvalid(
        field,
        value,
        `${path} in body must be of type ${String(params['format'])}: ${encodeJson(value)}`,
      );
    case 'maxLength':
      return fieldCause.tooLong(field, Number(params['limit']));
    case 'maxItems':
    case 'maxProperties':
      return fieldCause.tooMany(field, countOf(value), Number(params['limit']));
    default:
      return fieldCause.invalid(field, shownValue(value), describe(error.keyword, params, path));
  }
}

function translateType(error: ErrorObject, path: string): StatusCause {
  const types = (error.schema as readonly string[]).filter((type) => type !== 'null'); // `toJsonSchema` writes the type as a list
  const found = typeName(error.data);
  const field = path === '' ? '<nil>' : path;
  const wanted = types.join(',');
  return fieldCause.typeInvalid(field, found, `${path} in body must be of type ${wanted}: "${found}"`);
}

/** The expectation message for each keyword. `%s` stands for the keyword's parameter. */
const expectations: ReadonlyMap<string, string> = new Map([
  ['maximum', 'should be less than or equal to %s'],
  ['minimum', 'should be greater than or equal to %s'],
  ['exclusiveMaximum', 'should be less than %s'],
  ['exclusiveMinimum', 'should be greater than %s'],
  ['multipleOf', 'should be a multiple of %s'],
  ['pattern', "should match '%s'"],
  ['minLength', 'should be at least %s chars long'],
  ['minItems', 'should have at least %s items'],
  ['minProperties', 'should have at least %s properties'],
  ['uniqueItems', "shouldn't contain duplicates"],
]);

function describe(keyword: string, params: Readonly<Record<string, unknown>>, path: string): string {
  const expected = expectations.get(keyword)?.replace('%s', () => String(params['limit'] ?? params[keyword]));
  if (expected !== undefined) return `${path} in body ${expected}`;
  switch (keyword) {
    case 'anyOf':
      return `"${path}" must validate at least one schema (anyOf)`;
    case 'oneOf': {
      const found = params['passingSchemas'] === null ? 'none valid' : '2 valid alternatives';
      return `"${path}" must validate one and only one schema (oneOf). Found ${found}`;
    }
    case 'not':
      return `"${path}" must not validate the schema (not)`;
    default:
      return `${path} in body is not valid (${keyword})`;
  }
}

/** Objects and lists are shown by their type, which is enough together with the path. */
function shownValue(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? typeName(value) : value;
}

function supportedValues(values: unknown): readonly unknown[] {
  return Array.isArray(values) ? values.filter((value) => value !== null) : [];
}

function countOf(value: unknown): number {
  if (Array.isArray(value)) return value.length;
  return isJsonObject(value) ? Object.keys(value).length : 0;
}

function typeName(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number';
  return typeof value;
}
