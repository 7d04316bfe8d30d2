import type { PolicyValidation } from '../../api/access/admission-policy.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { CelBudget } from '../cel/cel-budget.ts';
import { CelBudgetError, CelEvaluationError } from '../cel/cel-error.ts';
import { CelMap, type CelValue } from '../cel/cel-value.ts';
import { AuthorizationCheck } from '../cel/library/authorizer.ts';
import { dynamicShape } from '../cel/rules/value-shape.ts';
import type { CompiledPolicy, PolicyExpression } from './compile-policy.ts';
import type { PolicySubject } from './policy-subject.ts';

export interface PolicyFailure {
  readonly message: string;
  readonly reason?: PolicyValidation['reason'];
  /** The position of the validation. */
  readonly index: number;
}

export interface PolicyVerdict {
  readonly failures: readonly PolicyFailure[];
  /** By the keys of `spec.auditAnnotations`. */
  readonly annotations: ReadonlyMap<string, string>;
}

/** The cost that all policies may still cause for one request. */
export interface RequestBudget {
  remaining: number;
}

/** Each run of a policy sets `params` and `variables`, which saves a copy. Runs do not overlap. */
type Values = Map<string, CelValue>;
type Result = { readonly value: CelValue; readonly error?: undefined } | { readonly error: string };

// Kubernetes' limits. It grants the second to each binding, and Muster to each request, because one thread serves all.
const maxStepsPerExpression = 1_000_000;
export const maxStepsPerRequest = 10_000_000;
const maxMessageLength = 5 * 1024;
const maxAnnotationLength = 10 * 1024;
const outOfBudget =
  'validation failed due to running out of cost budget, no further validation rules will be run';
const optionKinds = { CREATE: 'CreateOptions', DELETE: 'DeleteOptions', UPDATE: 'UpdateOptions' };
const passed: PolicyVerdict = { failures: [], annotations: new Map() };
// The request's budget is shared, so a write could otherwise use it up to get past a policy that ignores errors.
const exhausted: PolicyVerdict = { ...passed, failures: [{ message: outOfBudget, index: 0 }] };

/** Returns the variables of a write, which all policies share, so that each field is converted once. */
export function bindSubject(subject: PolicySubject, authorizer: Pick<Authorizer, 'decide'>): Values {
  const { kind, place, user, subresource = '' } = subject;
  const { group, version, plural: resource } = kind;
  const convert = (value: unknown): CelValue => dynamicShape.convert(value ?? null);
  const own = { group, resource, subresource, namespace: place.namespace ?? '', name: place.name };
  const request = {
    kind: { group, version, kind: kind.kind },
    resource: { group, version, resource },
    requestKind: { group, version, kind: kind.kind },
    requestResource: { group, version, resource },
    ...(subresource !== '' && { subResource: subresource, requestSubResource: subresource }),
    name: place.name,
    ...(place.namespace !== undefined && { namespace: place.namespace }),
    operation: subject.operation,
    userInfo: {
      username: user.name,
      groups: user.groups,
      ...(user.uid !== undefined && { uid: user.uid }),
      ...(user.extra !== undefined && { extra: user.extra }),
    },
    dryRun: subject.isDryRun,
    options: {
      apiVersion: 'meta.k8s.io/v1',
      kind: optionKinds[subject.operation],
      ...subject.options,
      ...(subject.isDryRun && { dryRun: ['All'] }),
    },
  };
  return new Map([
    ['object', convert(subject.object)],
    ['oldObject', convert(subject.oldObject)],
    ['namespaceObject', convert(subject.namespaceObject)],
    ['request', convert(request)],
    ['authorizer', new AuthorizationCheck('Authorizer', { authorizer, user })],
    ['authorizer.requestResource', new AuthorizationCheck('ResourceCheck', { authorizer, user, ...own })],
  ]);
}

/** Runs one policy with one object of parameters. An error is a failure, unless `failurePolicy` ignores it. */
export function evaluatePolicy(
  policy: CompiledPolicy,
  subject: Values,
  params: JsonObject | undefined,
  budget: RequestBudget,
): PolicyVerdict {
  if (budget.remaining < 0) return exhausted;
  const run = new PolicyRun(policy, subject, params, budget);
  const fail = (message: string, index = 0): PolicyFailure[] =>
    policy.spec.failurePolicy === 'Ignore' ? [] : [{ message, index }];
  if (policy.matchConditions.length > 0) {
    const conditions = policy.matchConditions.map((condition) => run.evaluate(condition));
    if (budget.remaining < 0) return exhausted;
    if (conditions.some((result) => result.error === undefined && result.value === false)) return passed;
    const errors = conditions.flatMap(({ error }) => error ?? []);
    if (errors.length > 0)
      return { ...passed, failures: fail(errors.length === 1 ? errors.join('') : `[${errors.join(', ')}]`) };
  }
  const failures: PolicyFailure[] = [];
  for (const [index, validation] of policy.validations.entries()) {
    const result = run.evaluate(validation);
    if (result.error !== undefined) failures.push(...fail(result.error, index));
    else if (result.value !== true) failures.push(run.describeFailure(validation, index));
  }
  if (budget.remaining < 0) return exhausted;
  if (failures.length + policy.auditAnnotations.length === 0) return passed;
  const annotations = new Map<string, string>();
  for (const [index, annotation] of policy.auditAnnotations.entries()) {
    const result = run.evaluate(annotation);
    const key = policy.spec.auditAnnotations?.[index]?.key ?? '';
    if (result.error !== undefined) failures.push(...fail(result.error));
    else if (typeof result.value === 'string' && result.value.trim() !== '')
      annotations.set(key, result.value.trim().slice(0, maxAnnotationLength));
  }
  return budget.remaining < 0 ? exhausted : { failures, annotations };
}

/** One evaluation of a policy. It is also the value of `variables`, each of which is evaluated when it is first read. */
class PolicyRun extends CelMap {
  readonly #policy: CompiledPolicy;
  readonly #budget: RequestBudget;
  readonly #values: Values;
  #variables: Map<string, Result> | undefined;

  constructor(
    policy: CompiledPolicy,
    subject: Values,
    params: JsonObject | undefined,
    budget: RequestBudget,
  ) {
    super();
    this.#policy = policy;
    this.#budget = budget;
    this.#values = subject.set('params', dynamicShape.convert(params ?? null)).set('variables', this);
  }

  get size(): number {
    return this.#policy.variables.size;
  }

  keys(): Iterable<CelValue> {
    return this.#policy.variables.keys();
  }

  get(name: CelValue): CelValue | undefined {
    const expression = typeof name === 'string' ? this.#policy.variables.get(name) : undefined;
    if (typeof name !== 'string' || expression === undefined) return undefined;
    this.#variables ??= new Map();
    if (!this.#variables.has(name)) {
      // Through `dyn(variables)`, a variable could reach itself.
      this.#variables.set(name, { error: 'it refers to itself' });
      this.#variables.set(name, this.#run(expression));
    }
    const result = this.#variables.get(name);
    if (result?.error === undefined) return result?.value;
    throw new CelEvaluationError(`composited variable "${name}" fails to evaluate: ${result.error}`);
  }

  evaluate(expression: PolicyExpression): Result {
    const result = this.#run(expression);
    return result.error === undefined
      ? result
      : { error: `expression '${expression.source}' resulted in error: ${result.error}` };
  }

  describeFailure({ source }: PolicyExpression, index: number): PolicyFailure {
    const { message = '', reason } = this.#policy.spec.validations?.[index] ?? {};
    const text = this.#buildMessage(index) ?? (message.trim() || `failed expression: ${source.trim()}`);
    return { message: text, reason, index };
  }

  /** Returns undefined if the message expression is absent or unusable, so that the fixed message is used. */
  #buildMessage(index: number): string | undefined {
    const expression = this.#policy.messages[index];
    const result = expression && this.#run(expression);
    const text = result?.error === undefined && typeof result?.value === 'string' ? result.value.trim() : '';
    return text === '' || text.length > maxMessageLength || text.includes('\n') ? undefined : text;
  }

  #run({ program }: PolicyExpression): Result {
    if (program === undefined) return { error: 'it does not compile' };
    const granted = Math.min(maxStepsPerExpression, this.#budget.remaining);
    const budget = new CelBudget(granted);
    try {
      return { value: program.evaluate(this.#values, budget) };
    } catch (error) {
      if (error instanceof CelEvaluationError || error instanceof CelBudgetError)
        return { error: error.message };
      throw error;
    } finally {
      this.#budget.remaining -= Math.min(granted - budget.remaining, granted + 1);
    }
  }
}
