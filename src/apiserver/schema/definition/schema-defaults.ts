import type { StatusCause } from '../../../api/api-error.ts';
import { applyObjectDefaults } from '../apply-defaults.ts';
import { childrenOf } from '../child-schema.ts';
import { fieldCause } from '../field-cause.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import { pruneObject } from '../prune.ts';
import { translateAjvErrors } from '../translate-ajv-error.ts';
import { checkValueRules } from '../value-rules.ts';
import { createValueValidator } from '../value-validator.ts';

/** Defaults are written into objects without further checks, so each must be valid by itself. */
export function checkDefaults(schema: OpenApiSchema, path: string): StatusCause[] {
  const own = schema.default === undefined ? [] : checkDefault(schema, `${path}.default`);
  return [...own, ...childrenOf(schema, path).flatMap((child) => checkDefaults(child.schema, child.path))];
}

function checkDefault(node: OpenApiSchema, at: string): StatusCause[] {
  if (node.default === null && node.nullable !== true) {
    return [fieldCause.invalid(at, null, 'must not be null unless nullable is true')];
  }
  // Wrap the value in an object, because pruning and defaulting work on objects.
  const wrapper: OpenApiSchema = { type: 'object', properties: { value: node } };
  const unknownFields: string[] = [];
  const pruned = pruneObject({ value: node.default }, wrapper, unknownFields);
  if (unknownFields.length > 0) return [fieldCause.invalid(at, node.default, 'must not have unknown fields')];
  const filled = applyObjectDefaults(pruned, wrapper);
  const problems = [
    ...translateAjvErrors(createValueValidator(wrapper)(filled), filled).map(({ cause }) => cause),
    ...checkValueRules(filled, wrapper),
  ];
  return problems.map(({ reason, message, field = '' }) => ({
    reason,
    message: message.replaceAll(/\bvalue(?=[.[ ])/gu, at),
    field: field.replace(/^value/u, at),
  }));
}
