import { RE2JS } from 're2js';
import type { StatusCause } from '../../../api/api-error.ts';
import { branchesOf, childrenOf } from '../child-schema.ts';
import { fieldCause } from '../field-cause.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';

const notStructural = 'must be undefined to be structural';
const refusedKeywords = [
  ...['$ref', 'definitions', 'dependencies', 'deprecated', 'discriminator', 'id', 'patternProperties'],
  ...['readOnly', 'writeOnly', 'xml'],
];
/** Keywords that describe structure rather than values, and so are not allowed inside allOf, anyOf, oneOf and not. */
const shapeKeywords = [
  'additionalProperties',
  'default',
  'description',
  'nullable',
  'title',
  'type',
] as const;
const types = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
/** The depth is limited, because recursion and compile time both grow with it. */
const maxDepth = 64;

/** How error messages refer to each kind of child schema. */
const places = {
  field: 'specified object fields',
  value: 'specified map values',
  item: 'specified array items',
};

/**
 * Checks that a schema is structural: every field's type is declared once, in one tree, so that pruning, defaulting and
 * apply never have to guess. `path` is the schema's location in its CRD.
 */
export function checkStructural(schema: OpenApiSchema, path: string): StatusCause[] {
  return [...checkRoot(schema, path), ...checkNode(schema, path, 0)];
}

function* checkRoot(schema: OpenApiSchema, path: string): Generator<StatusCause> {
  const { type = '', additionalProperties, properties } = schema;
  if (type === '') yield fieldCause.required(`${path}.type`, 'must not be empty at the root');
  else if (type !== 'object') yield fieldCause.invalid(`${path}.type`, type, 'must be object at the root');
  if (additionalProperties !== undefined) {
    yield fieldCause.forbidden(`${path}.additionalProperties`, 'must not be used at the root');
  }
  const own = Object.keys(properties?.['metadata']?.properties ?? {});
  if (own.some((key) => key !== 'name' && key !== 'generateName')) {
    const detail =
      'must not specify anything other than name and generateName, but metadata is implicitly specified';
    yield fieldCause.forbidden(`${path}.properties[metadata]`, detail);
  }
}

function* checkNode(schema: OpenApiSchema, path: string, depth: number): Generator<StatusCause> {
  if (depth > maxDepth) {
    yield fieldCause.invalid(path, '', `must not be nested deeper than ${maxDepth}`);
    return;
  }
  yield* checkKeywords(schema, path);
  yield* checkPattern(schema, path);
  yield* checkListType(schema, path);
  yield* checkBranches(schema, path);
  for (const child of childrenOf(schema, path)) {
    yield* checkType(child.schema, child.path, places[child.role]);
    yield* checkNode(child.schema, child.path, depth + 1);
  }
}

function* checkType(schema: OpenApiSchema, path: string, place: string): Generator<StatusCause> {
  const { type = '', items } = schema;
  const isIntOrString = schema['x-kubernetes-int-or-string'] === true;
  if (type === '') {
    const isFree = isIntOrString || schema['x-kubernetes-preserve-unknown-fields'] === true;
    if (!isFree) yield fieldCause.required(`${path}.type`, `must not be empty for ${place}`);
  } else if (!types.includes(type)) {
    yield fieldCause.notSupported(`${path}.type`, type, types);
  } else if (isIntOrString) {
    yield fieldCause.invalid(`${path}.type`, type, 'must be empty if x-kubernetes-int-or-string is true');
  } else if (type === 'array' && items === undefined) {
    yield fieldCause.required(`${path}.items`, 'must be specified');
  }
}

function* checkKeywords(schema: OpenApiSchema, path: string): Generator<StatusCause> {
  for (const keyword of refusedKeywords) {
    if (Object.hasOwn(schema, keyword)) yield fieldCause.forbidden(`${path}.${keyword}`, notStructural);
  }
  if (schema.uniqueItems === true) {
    const detail = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic';
    yield fieldCause.forbidden(`${path}.uniqueItems`, detail);
  }
  if (schema.properties !== undefined && schema.additionalProperties !== undefined) {
    const detail = 'additionalProperties and properties are mutual exclusive';
    yield fieldCause.forbidden(`${path}.additionalProperties`, detail);
  }
  if (schema['x-kubernetes-embedded-resource'] === true && schema.type !== 'object') {
    const detail = 'must be object if x-kubernetes-embedded-resource is true';
    yield fieldCause.invalid(`${path}.type`, schema.type ?? '', detail);
  }
}

/** Checks that a pattern compiles. An invalid one would otherwise be noticed only when the first object is written. */
function* checkPattern({ pattern }: OpenApiSchema, path: string): Generator<StatusCause> {
  if (pattern === undefined) return;
  try {
    RE2JS.compile(pattern);
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    const detail = `must be a valid regular expression, but isn't: ${problem}`;
    yield fieldCause.invalid(`${path}.pattern`, pattern, detail);
  }
}

function* checkListType(schema: OpenApiSchema, path: string): Generator<StatusCause> {
  const listType = schema['x-kubernetes-list-type'];
  const known = ['atomic', 'set', 'map'];
  if (listType === undefined) return;
  if (schema.type !== 'array') {
    const detail = 'must be array if x-kubernetes-list-type is specified';
    yield fieldCause.invalid(`${path}.type`, schema.type ?? '', detail);
  } else if (!known.includes(listType)) {
    yield fieldCause.notSupported(`${path}.x-kubernetes-list-type`, listType, known);
  } else if (listType === 'map') {
    yield* checkListMap(schema, path);
  }
}

function* checkListMap(schema: OpenApiSchema, path: string): Generator<StatusCause> {
  const { items } = schema;
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const at = `${path}.x-kubernetes-list-map-keys`;
  if (keys.length === 0) {
    yield fieldCause.required(at, 'must not be empty if x-kubernetes-list-type is map');
  }
  for (const [index, key] of keys.entries()) {
    const property = items?.properties?.[key];
    if (property === undefined) {
      yield fieldCause.invalid(`${at}[${index}]`, key, 'entries must all be names of item properties');
    } else {
      const isRequired = items?.required?.includes(key) === true;
      yield* checkMapKey(property, isRequired, `${path}.items.properties[${key}]`);
    }
  }
}

function* checkMapKey(property: OpenApiSchema, isRequired: boolean, path: string): Generator<StatusCause> {
  if (property.type === 'object' || property.type === 'array') {
    const detail = "must be a scalar type if parent array's x-kubernetes-list-type is map";
    yield fieldCause.invalid(`${path}.type`, property.type, detail);
  } else if (!isRequired && property.default === undefined) {
    const detail =
      'this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property';
    yield fieldCause.required(`${path}.default`, detail);
  }
}

function* checkBranches(schema: OpenApiSchema, path: string): Generator<StatusCause> {
  const isIntOrString = schema['x-kubernetes-int-or-string'] === true;
  for (const branch of branchesOf(schema, path)) {
    yield* checkBranch(branch.schema, schema, branch.path, isIntOrString);
  }
}

/** A branch may only restrict the values of fields that are declared outside it. */
function* checkBranch(
  branch: OpenApiSchema,
  outside: OpenApiSchema,
  path: string,
  isIntOrString: boolean,
): Generator<StatusCause> {
  for (const keyword of shapeKeywords) {
    if (branch[keyword] === undefined || (isIntOrString && keyword === 'type')) continue;
    yield fieldCause.forbidden(`${path}.${keyword}`, notStructural);
  }
  yield* checkPattern(branch, path);
  for (const [key, child] of Object.entries(branch.properties ?? {})) {
    const described = outside.properties?.[key];
    const fieldPath = `${path}.properties[${key}]`;
    if (described !== undefined) {
      yield* checkBranch(child, described, fieldPath, false);
    } else if (outside['x-kubernetes-preserve-unknown-fields'] !== true) {
      const place = fieldPath.replace(/\.(?:allOf|anyOf|oneOf)\[\d+\]|\.not/gu, '');
      yield fieldCause.required(place, `because it is defined in ${fieldPath}`);
    }
  }
  const { properties = branch.properties } = outside;
  yield* checkBranches({ ...branch, ...(properties === undefined ? {} : { properties }) }, path);
}
