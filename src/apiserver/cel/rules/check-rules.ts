import type { StatusCause } from '../../../api/api-error.ts';
import { type SchemaWithPath, branchesOf, childSchema, childrenOf } from '../../schema/child-schema.ts';
import { fieldCause } from '../../schema/field-cause.ts';
import type { OpenApiSchema } from '../../schema/open-api-schema.ts';
import { CelCompileError } from '../cel-error.ts';
import type { CelProgram } from '../cel-program.ts';
import {
  type CompiledRule,
  type RuleDefinition,
  compileMessage,
  compileRule,
  ruleReasons,
  rulesOfSchema,
} from './compile-rule.ts';
import { canCorrelateItems, canCorrelateMembers } from './correlate.ts';
import { maxSizeOf } from './size-limits.ts';
import { dynamicShape, shapeOf } from './value-shape.ts';

/** Kubernetes' cost limits for one rule, and for all rules of a schema. */
const maxRuleCost = 10_000_000;
const maxSchemaCost = 100_000_000;

/** Returns the errors in the CEL rules of a structural schema: invalid rules, and estimated costs that exceed the limits. */
export function checkRules(schema: OpenApiSchema, path: string): StatusCause[] {
  const total: Total = { cost: 0 };
  const causes = [...visit({ schema, path, isRoot: true, count: 1, uncorrelated: undefined }, total)];
  if (total.cost <= maxSchemaCost) return causes;
  const factor = describeFactor(total.cost / maxSchemaCost);
  const message = `x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by factor of ${factor}`;
  return [...causes, fieldCause.forbidden(path, `${message} (${advice})`)];
}

const advice =
  'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';

interface Total {
  cost: number;
}

interface Node extends SchemaWithPath {
  readonly isRoot: boolean;
  /** The maximum number of values that one object can have at this node. */
  readonly count: number;
  /** The path of the enclosing list or map whose old and new values cannot be correlated, if any. */
  readonly uncorrelated: string | undefined;
}

function* visit(node: Node, total: Total): Generator<StatusCause> {
  const { schema, path, count, uncorrelated } = node;
  for (const [index, rule] of rulesOfSchema(schema).entries()) {
    yield* checkRule(rule, `${path}.x-kubernetes-validations[${index}]`, node, total);
  }
  for (const { role, ...child } of childrenOf(schema, path)) {
    const isKept = role === 'item' ? canCorrelateItems(schema) : canCorrelateMembers(schema);
    const inside = {
      count: role === 'field' ? count : count * maxSizeOf(schema),
      uncorrelated: uncorrelated ?? (isKept ? undefined : path),
    };
    yield* visit({ ...child, ...inside, isRoot: false }, total);
  }
  yield* checkBranches(node);
}

/** Branches such as `anyOf` only restrict values, and may not have rules. */
function* checkBranches({ schema, path }: SchemaWithPath): Generator<StatusCause> {
  for (const branch of branchesOf(schema, path)) {
    if (rulesOfSchema(branch.schema).length > 0) {
      const field = `${branch.path}.x-kubernetes-validations`;
      yield fieldCause.forbidden(field, 'must be empty to be structural');
    }
    yield* checkBranches(branch);
  }
}

function* checkRule(rule: RuleDefinition, path: string, node: Node, total: Total): Generator<StatusCause> {
  if (typeof rule.rule !== 'string' || rule.rule.trim() === '') {
    yield fieldCause.required(`${path}.rule`, 'rule is not specified');
    return;
  }
  yield* checkTexts(rule, path, node);
  const self = (shapeOf(node.schema, node.isRoot) ?? dynamicShape).type;
  const refused: StatusCause[] = [];
  const attempt = <T>(key: string, text: string, compile: () => T): T | undefined => {
    try {
      return compile();
    } catch (error) {
      if (!(error instanceof CelCompileError)) throw error;
      refused.push(fieldCause.invalid(`${path}.${key}`, text, `compilation failed: ${error.message}`));
      return undefined;
    }
  };
  const { messageExpression: text, ...plain } = rule;
  const compiled = attempt('rule', rule.rule, () => compileRule(plain, self));
  const message =
    text === undefined
      ? undefined
      : attempt('messageExpression', text, () => compileMessage(text, rule, self));
  yield* refused;
  if (compiled === undefined || refused.length > 0) return;
  yield* checkTransition(compiled, path, node);
  yield* checkCost(compiled.program, `${path}.rule`, node, total);
  if (message !== undefined) yield* checkCost(message, `${path}.messageExpression`, node, total);
}

function* checkTexts(rule: RuleDefinition, path: string, { schema }: Node): Generator<StatusCause> {
  const { message, reason, fieldPath } = rule;
  if (message?.trim() === '') {
    yield fieldCause.invalid(`${path}.message`, message, 'message must be non-empty if specified');
  }
  if (message !== undefined && /[\r\n]/u.test(message)) {
    yield fieldCause.invalid(`${path}.message`, message, 'message must not contain line breaks');
  }
  if (message === undefined && rule.rule.includes('\n')) {
    yield fieldCause.required(`${path}.message`, 'message must be specified if rule contains line breaks');
  }
  if (reason !== undefined && !ruleReasons.includes(reason)) {
    yield fieldCause.notSupported(`${path}.reason`, reason, ruleReasons);
  }
  if (fieldPath !== undefined && !isFieldPath(schema, fieldPath)) {
    yield fieldCause.invalid(`${path}.fieldPath`, fieldPath, 'fieldPath must be a valid path');
  }
}

const pathPart = /\.([A-Za-z0-9_$/-]+)|\['([^']+)'\]/guy;

/** Accepts paths such as `.spec.replicas` and `.labels['a.b']` to fields that the schema declares outside of lists. */
function isFieldPath(schema: OpenApiSchema, fieldPath: string): boolean {
  const parts = [...fieldPath.matchAll(pathPart)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== fieldPath) return false;
  let node: OpenApiSchema | undefined = schema;
  for (const [, dotted, quoted] of parts) {
    node = node === undefined ? undefined : childSchema(node, dotted ?? quoted ?? '');
  }
  return node !== undefined;
}

function* checkTransition(rule: CompiledRule, path: string, { uncorrelated }: Node): Generator<StatusCause> {
  const { definition, isTransition } = rule;
  if (!isTransition && definition.optionalOldSelf !== undefined) {
    const detail = 'may not be set if oldSelf is not used in rule';
    yield fieldCause.invalid(`${path}.optionalOldSelf`, definition.optionalOldSelf, detail);
  }
  if (isTransition && uncorrelated !== undefined) {
    const detail = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${uncorrelated}`;
    yield fieldCause.invalid(`${path}.rule`, definition.rule, detail);
  }
}

function* checkCost(
  program: CelProgram,
  path: string,
  { count }: Node,
  total: Total,
): Generator<StatusCause> {
  const cost = program.maxCost * count;
  total.cost += cost;
  if (cost <= maxRuleCost) return;
  const factor = describeFactor(cost / maxRuleCost);
  yield fieldCause.forbidden(path, `estimated rule cost exceeds budget by factor of ${factor} (${advice})`);
}

function describeFactor(factor: number): string {
  return factor > 100 ? 'more than 100x' : `${factor.toFixed(1)}x`;
}
