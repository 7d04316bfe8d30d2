import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../api/api-error.ts';
import { type RuleChecker, createRuleChecker } from '../cel/rules/create-rule-checker.ts';
import { applyObjectDefaults } from './apply-defaults.ts';
import { roundBigIntegers } from './exact-integers.ts';
import { type JsonObject, asObject, valueAt } from '../../base/json-object.ts';
import { validateObjectMeta, validateObjectMetaUpdate } from './object-meta.ts';
import { pruneObject } from './prune.ts';
import type { ServedKind } from './served-kind.ts';
import { translateAjvErrors } from './translate-ajv-error.ts';
import { checkValueRules } from './value-rules.ts';
import { createValueValidator, type ValueValidator } from './value-validator.ts';
import { withResourceFields } from './whole-schema.ts';

export interface PruneResult {
  readonly object: JsonObject;
  /** Kubernetes field paths of what was removed: `spec.ports[0].zz`. */
  readonly unknownFields: readonly string[];
}

/**
 * A kind's schema. A write runs `prune`, `applyDefaults`, then `validate`. A read runs the first two, because the
 * schema may have changed. No function modifies its argument, and the first two return the same reference if nothing
 * changes.
 */
export interface KindSchema {
  prune(object: JsonObject): PruneResult;
  /** Drops nulls that the schema does not allow, then fills in defaults. */
  applyDefaults(object: JsonObject): JsonObject;
  /**
   * Checks metadata, schema, list types, CEL rules and unsupported values. Invalid values that are unchanged from
   * `stored` pass, so that a stricter schema does not block updates of old objects.
   */
  validate(object: JsonObject, stored?: JsonObject): StatusCause[];
  /** Returns a selectable field's value as the string that selectors compare, or "" if it is absent. */
  selectableValue(object: JsonObject, field: string): string;
}

/** Cheap to call: the validator itself is compiled when the first object is validated. */
export function compileKindSchema(kind: ServedKind): KindSchema {
  const { schema } = kind;
  const checks: Checks = {
    values: createValueValidator(withResourceFields(schema)),
    rules: createRuleChecker(schema),
  };
  return {
    prune(object) {
      const unknownFields: string[] = [];
      const pruned = pruneObject(object, schema, unknownFields);
      return { object: pruned, unknownFields: unknownFields.toSorted() };
    },
    applyDefaults: (object) => applyObjectDefaults(object, schema),
    validate: (object, stored) => validate(kind, checks, object, stored),
    selectableValue,
  };
}

interface Checks {
  readonly values: ValueValidator;
  readonly rules: RuleChecker;
}

function validate(
  kind: ServedKind,
  checks: Checks,
  object: JsonObject,
  stored: JsonObject | undefined,
): StatusCause[] {
  const wrongValues = validateValues(checks.values, object, stored);
  const broken = checkValueRules(object, kind.schema);
  const before = new Set(
    broken.length === 0 || stored === undefined ? [] : checkValueRules(stored, kind.schema).map(formatCause),
  );
  return [
    ...validateMetadata(kind, object, stored),
    ...wrongValues,
    ...broken.filter((cause) => !before.has(formatCause(cause))),
    ...checks.rules(object, stored, wrongValues),
    ...(wrongValues.length === 0 ? (kind.validateMore?.(object, stored) ?? []) : []),
  ];
}

function validateValues(
  checkValues: ValueValidator,
  object: JsonObject,
  stored: JsonObject | undefined,
): StatusCause[] {
  const rounded = roundBigIntegers(object);
  return translateAjvErrors(checkValues(rounded), rounded)
    .filter(({ place }) => !isUnchanged(place, object, stored))
    .map(({ cause }) => cause);
}

/**
 * Whether the value at `place` equals the stored one. False for the root, which changes with every resourceVersion, so that
 * a whole object is never exempt from validation.
 */
function isUnchanged(place: readonly string[], object: JsonObject, stored: JsonObject | undefined): boolean {
  if (stored === undefined || place.length === 0 || place[0] === 'metadata') return false;
  const before = valueAt(stored, place);
  return before !== undefined && isDeepStrictEqual(before, valueAt(object, place));
}

function validateMetadata(
  kind: ServedKind,
  object: JsonObject,
  stored: JsonObject | undefined,
): StatusCause[] {
  const metadata = asObject(object['metadata']);
  const before = asObject(stored?.['metadata']);
  const changes = stored === undefined ? [] : validateObjectMetaUpdate(metadata, before);
  return [...validateObjectMeta(metadata, kind), ...changes];
}

function formatCause({ field, message }: StatusCause): string {
  return `${field ?? ''}: ${message}`;
}

function selectableValue(object: JsonObject, field: string): string {
  const value = valueAt(object, field.split('.'));
  switch (typeof value) {
    case 'string':
      return value;
    case 'bigint':
    case 'boolean':
    case 'number':
      return String(value);
    default:
      return '';
  }
}
