// The rules for policies and bindings that their schemas cannot express.
import type {
  AdmissionPolicyBinding,
  AdmissionPolicySpec,
  MatchResources,
  ResourceRule,
} from '../../api/access/admission-policy.ts';
import type { StatusCause } from '../../api/api-error.ts';
import type { LabelSelector } from '../../api/builtin.ts';
import { fieldCause } from '../schema/field-cause.ts';
import { compilePolicy } from './compile-policy.ts';

const operations = ['*', 'CREATE', 'DELETE', 'UPDATE'];
const operators = ['In', 'NotIn', 'Exists', 'DoesNotExist'];

export function* checkPolicy(spec: AdmissionPolicySpec): Generator<StatusCause> {
  const { matchConstraints, variables = [], validations = [], auditAnnotations = [] } = spec;
  if ((matchConstraints?.resourceRules ?? []).length === 0)
    yield fieldCause.required('spec.matchConstraints.resourceRules');
  yield* checkMatch(matchConstraints, 'spec.matchConstraints');
  if (validations.length + auditAnnotations.length === 0)
    yield fieldCause.required(
      'spec.validations',
      'validations or auditAnnotations must contain at least one item',
    );
  for (const [index, { name }] of variables.entries())
    if (!/^[A-Za-z_]\w*$/.test(name))
      yield fieldCause.invalid(`spec.variables[${index}].name`, name, 'name is not a valid CEL identifier');
  for (const [index, { message: text = '' }] of validations.entries())
    if (/[\r\n]/.test(text.trim()))
      yield fieldCause.invalid(
        `spec.validations[${index}].message`,
        text,
        'message must not contain line breaks',
      );
  for (const [index, { key }] of auditAnnotations.entries()) {
    const path = `spec.auditAnnotations[${index}].key`;
    if (auditAnnotations.findIndex((other) => other.key === key) < index)
      yield fieldCause.duplicate(path, key);
    if (!/^[A-Za-z0-9]([\w.-]*[A-Za-z0-9])?$/.test(key))
      yield fieldCause.invalid(path, key, "must consist of alphanumeric characters, '-', '_' or '.'");
  }
  yield* compilePolicy(spec).problems;
}

export function* checkBinding(spec: AdmissionPolicyBinding['spec']): Generator<StatusCause> {
  const { validationActions: actions, paramRef } = spec;
  if (actions.includes('Deny') && actions.includes('Warn'))
    yield fieldCause.invalid('spec.validationActions', actions, 'must not contain both Deny and Warn');
  yield* checkMatch(spec.matchResources, 'spec.matchResources');
  if (paramRef === undefined) return;
  const hasName = (paramRef.name ?? '') !== '';
  if (hasName && paramRef.selector !== undefined)
    yield fieldCause.forbidden('spec.paramRef.name', 'name and selector are mutually exclusive');
  if (!hasName && paramRef.selector === undefined)
    yield fieldCause.required('spec.paramRef', 'one of name or selector must be specified');
  yield* checkSelector(paramRef.selector, 'spec.paramRef.selector');
}

function* checkMatch(match: MatchResources | undefined, path: string): Generator<StatusCause> {
  for (const name of ['namespaceSelector', 'objectSelector'] as const)
    yield* checkSelector(match?.[name], `${path}.${name}`);
  for (const name of ['resourceRules', 'excludeResourceRules'] as const)
    for (const [index, rule] of (match?.[name] ?? []).entries())
      yield* checkRule(rule, `${path}.${name}[${index}]`);
}

function* checkRule(rule: ResourceRule, path: string): Generator<StatusCause> {
  for (const name of ['operations', 'apiGroups', 'apiVersions', 'resources'] as const)
    if ((rule[name] ?? []).length === 0) yield fieldCause.required(`${path}.${name}`);
  for (const [index, operation] of (rule.operations ?? []).entries()) {
    const place = `${path}.operations[${index}]`;
    if (operation === 'CONNECT') yield fieldCause.notServed(place, operation, operations);
    else if (!operations.includes(operation)) yield fieldCause.notSupported(place, operation, operations);
  }
  for (const [index, resource] of (rule.resources ?? []).entries())
    if (resource.includes('/'))
      yield fieldCause.forbidden(
        `${path}.resources[${index}]`,
        `subresources such as ${resource} are not supported: a rule for a resource covers its state and scale, and never its status`,
      );
}

function* checkSelector(selector: LabelSelector | undefined, path: string): Generator<StatusCause> {
  for (const [index, { operator, values = [] }] of (selector?.matchExpressions ?? []).entries()) {
    const place = `${path}.matchExpressions[${index}]`;
    const needsValues = operator === 'In' || operator === 'NotIn';
    if (!operators.includes(operator))
      yield fieldCause.notSupported(`${place}.operator`, operator, operators);
    else if (needsValues && values.length === 0)
      yield fieldCause.required(`${place}.values`, "must be specified when `operator` is 'In' or 'NotIn'");
    else if (!needsValues && values.length > 0)
      yield fieldCause.forbidden(
        `${place}.values`,
        "may not be specified when `operator` is 'Exists' or 'DoesNotExist'",
      );
  }
}
