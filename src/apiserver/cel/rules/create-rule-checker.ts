import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../../schema/field-cause.ts';
import type { OpenApiSchema } from '../../schema/open-api-schema.ts';
import { CelCompileError } from '../cel-error.ts';
import { type RuleNode, buildRuleTree } from './rule-tree.ts';
import { runRules } from './run-rules.ts';

/** Returns an object's violations of a schema's rules. `found` holds the errors that are already known. */
export type RuleChecker = (object: unknown, stored: unknown, found: readonly StatusCause[]) => StatusCause[];

/**
 * Schema errors that keep the CEL rules from running, because rules rely on the schema's types. A number that is merely out
 * of range is not such an error.
 */
const blocking = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
]);
/** Cheap to call: rules are compiled when the first object is checked. */
export function createRuleChecker(schema: OpenApiSchema): RuleChecker {
  let compiled: { readonly tree: RuleNode | undefined } | undefined;
  return (object, stored, found) => {
    try {
      compiled ??= { tree: buildRuleTree(schema) };
    } catch (error) {
      // Only a CRD stored by an older release can get here. Fail, rather than treat it as having no rules.
      if (!(error instanceof CelCompileError)) throw error;
      return [fieldCause.invalid('<nil>', null, `rule compile error: ${error.message}`)];
    }
    const isBlocked = found.some(({ reason }) => blocking.has(reason));
    return compiled.tree === undefined || isBlocked ? [] : runRules(compiled.tree, object, stored);
  };
}
