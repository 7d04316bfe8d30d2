import type { StatusCause } from '../../../api/api-error.ts';
import type { CustomResourceDefinitionVersion } from '../../../api/builtin.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { checkRules } from '../../cel/rules/check-rules.ts';
import { childSchema } from '../child-schema.ts';
import { encodeJson } from '../encode-json.ts';
import { fieldCause } from '../field-cause.ts';
import { checkDnsLabel } from '../name-syntax.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import type { DefinitionVersion } from './definition-spec.ts';
import { checkDefaults } from './schema-defaults.ts';
import { checkStructural } from './structural-schema.ts';
import { findMalformedNodes } from './well-formed-schema.ts';

const maxSelectableFields = 8;
const selectablePath = /^(?:\.[A-Za-z0-9_-]+)+$/u;
/** The required form of a printer column's path. The table code accepts more than this. */
const columnPath = /^\.(?!\.)/u;

const ownSchemas = new Set<string>();

/**
 * Skips validation for this release's own schemas, which its tests check. Validating them would take a sixth of a new
 * cluster's start.
 */
export function skipValidationOfSchemas(versions: readonly CustomResourceDefinitionVersion[]): void {
  for (const { schema } of versions) ownSchemas.add(sha256Hex(encodeJson(schema?.openAPIV3Schema ?? {})));
}

export function* checkVersion(version: DefinitionVersion, path: string): Generator<StatusCause> {
  const schema = version.schema?.openAPIV3Schema;
  const at = `${path}.schema.openAPIV3Schema`;
  for (const problem of checkDnsLabel(version.name)) {
    yield fieldCause.invalid(`${path}.name`, version.name, problem);
  }
  if (schema === undefined) {
    yield fieldCause.required(at, 'schemas are required');
    return;
  }
  if (!ownSchemas.has(sha256Hex(encodeJson(schema)))) {
    const malformed = findMalformedNodes(schema, at);
    yield* malformed;
    if (malformed.length > 0) return;
    const wrongShape = checkStructural(schema, at);
    yield* wrongShape;
    // Defaults and rules can be checked only against a structural schema.
    if (wrongShape.length === 0) yield* [...checkDefaults(schema, at), ...checkRules(schema, at)];
  }
  yield* checkColumns(version, path);
  yield* checkSelectableFields(version, schema, `${path}.selectableFields`);
  yield* checkScale(version, `${path}.subresources.scale`);
}

function* checkColumns(
  { additionalPrinterColumns = [] }: DefinitionVersion,
  path: string,
): Generator<StatusCause> {
  const types = ['integer', 'number', 'string', 'boolean', 'date'];
  for (const [index, { type, jsonPath }] of additionalPrinterColumns.entries()) {
    const at = `${path}.additionalPrinterColumns[${index}]`;
    if (!types.includes(type)) yield fieldCause.notSupported(`${at}.type`, type, types);
    if (!columnPath.test(jsonPath)) {
      yield fieldCause.invalid(`${at}.jsonPath`, jsonPath, 'must be a simple json path starting with .');
    }
  }
}

function* checkSelectableFields(
  { selectableFields = [] }: DefinitionVersion,
  schema: OpenApiSchema,
  path: string,
): Generator<StatusCause> {
  if (selectableFields.length > maxSelectableFields) {
    yield fieldCause.tooMany(path, selectableFields.length, maxSelectableFields);
  }
  for (const [index, { jsonPath }] of selectableFields.entries()) {
    if (isScalarPath(schema, jsonPath)) continue;
    const detail = 'is an invalid path: it must lead to a string, integer or boolean field outside of lists';
    yield fieldCause.invalid(`${path}[${index}].jsonPath`, jsonPath, detail);
  }
}

function isScalarPath(schema: OpenApiSchema, jsonPath: string): boolean {
  if (!selectablePath.test(jsonPath)) return false;
  let node: OpenApiSchema | undefined = schema;
  for (const key of jsonPath.slice(1).split('.')) {
    node = node === undefined ? undefined : childSchema(node, key);
  }
  return ['boolean', 'integer', 'string'].includes(node?.type ?? '');
}

function* checkScale({ subresources }: DefinitionVersion, path: string): Generator<StatusCause> {
  const { scale } = subresources ?? {};
  if (scale === undefined) return;
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = '.spec.' } = scale;
  const paths = [
    ['specReplicasPath', specReplicasPath, '.spec'],
    ['statusReplicasPath', statusReplicasPath, '.status'],
    ...(labelSelectorPath.startsWith('.spec.')
      ? []
      : [['labelSelectorPath', labelSelectorPath, '.status'] as const]),
  ] as const;
  for (const [key, value, parent] of paths) {
    if (value.startsWith(`${parent}.`) && selectablePath.test(value)) continue;
    yield fieldCause.invalid(`${path}.${key}`, value, `should be a json path under ${parent}`);
  }
}
