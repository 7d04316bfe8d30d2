import { crc32 } from 'node:zlib';
import { isDeepStrictEqual } from 'node:util';
import {
  admissionGroup,
  admissionPolicies,
  policyDeniedCause,
  type MatchResources,
} from '../../api/access/admission-policy.ts';
import { apiError } from '../../api/api-error.ts';
import { instances } from '../../api/generated/resources.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import { valueAt } from '../../base/json-object.ts';
import { listBoundPolicies, mayApply, type BoundPolicy } from '../policies/bound-policies.ts';
import { maxStepsPerRequest } from '../policies/evaluate-policy.ts';
import { judgeSubject, type BindingFailure } from '../policies/judge-subject.ts';
import { listIdleRules } from '../policies/list-idle-rules.ts';
import {
  describeWrite,
  findImpliedDeletion,
  isExempt,
  listImpliedWrites,
} from '../policies/list-subjects.ts';
import { instancePrefix, profilePrefix } from '../quota/prefixes.ts';
import { qualifiedResource, resourceDetails } from '../registry/refusals.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionResult, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const failureAnnotation = 'validation.policy.admission.k8s.io/validation_failure';
const maxReported = 20;
// Namespaces share these keys, so that none is left behind when a namespace is deleted.
const guardCount = 64;

/** Runs the ValidatingAdmissionPolicies. The messages of a write's own failures are those of Kubernetes. */
export const admitByPolicies: AdmissionRule = (request, deps) => {
  if (request.kind.served.group === admissionGroup) refuseIdleRules(request, deps);
  if (isExempt(request)) return undefined;
  const bound = listBoundPolicies(deps.store);
  if (bound.length === 0) return undefined;
  const budget = { remaining: maxStepsPerRequest };
  const view = viewStore(deps.store);
  const own = judgeSubject(describeWrite(request, view), bound, deps, budget);
  const failures = [...own.failures];
  const deletion = findImpliedDeletion(request, view);
  for (const one of deletion === undefined ? [] : judgeSubject(deletion, bound, deps, budget).failures)
    failures.push({ ...one, message: `this change can get it deleted: ${one.message}` });
  const concernsInstances = bound.some((one) => mayApplyToInstances(one, deps));
  for (const subject of concernsInstances ? listImpliedWrites(request, deps) : []) {
    const implied = judgeSubject(subject, bound, deps, budget).failures;
    for (const one of implied)
      failures.push({ ...one, message: `instance ${subject.place.name}: ${one.message}` });
    if (implied.some(isDenial)) break;
  }
  report(request, failures, own.annotations);
  const denial = failures.find(isDenial);
  if (denial !== undefined) throw buildDenial(request, denial);
  return concernsInstances ? guardAgainstRace(request, deps) : undefined;
};

/** Stored rules stay valid until they are changed. */
function refuseIdleRules({ kind, place, object, stored, exchange }: AdmissionRequest, deps: WriteDeps): void {
  const path = [
    'spec',
    kind.served.plural === admissionPolicies.plural ? 'matchConstraints' : 'matchResources',
  ];
  const match = valueAt(object, path) as MatchResources | undefined; // validated before admission
  const isChanged = !isDeepStrictEqual(match, valueAt(stored, path));
  const served = deps.registry.list().map((one) => one.served);
  const causes = listIdleRules(match, served).flatMap(({ field, resource, problem, mayMatchLater }) => {
    const cause = fieldCause.invalid([...path, field].join('.'), resource, problem);
    if (isChanged && !mayMatchLater) return cause;
    exchange?.warnings.add(`${cause.field}: ${cause.message}`);
    return [];
  });
  if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
}

function isDenial({ actions }: BindingFailure): boolean {
  return actions.includes('Deny');
}

function mayApplyToInstances({ binding, policy }: BoundPolicy, { registry }: WriteDeps): boolean {
  const kind = registry.find(musterGroup, musterVersion, instances.plural)?.served;
  const rules = policy.spec.matchConstraints?.resourceRules ?? [];
  const names = [...rules, ...(binding.spec.matchResources?.resourceRules ?? [])].flatMap(
    ({ resourceNames = [] }) => resourceNames,
  );
  return (['CREATE', 'UPDATE'] as const).some((operation) =>
    ['', ...names].some(
      (name) => kind && mayApply({ binding, policy }, { kind, operation, place: { name } }),
    ),
  );
}

function report(
  { exchange }: AdmissionRequest,
  failures: readonly BindingFailure[],
  annotations: ReadonlyMap<string, string>,
): void {
  if (exchange === undefined) return;
  const having = (action: 'Audit' | 'Warn') =>
    failures.filter(({ actions }) => actions.includes(action)).slice(0, maxReported);
  for (const { policy, binding = '', message } of having('Warn'))
    exchange.warnings.add(
      `Validation failed for ValidatingAdmissionPolicy '${policy}' with binding '${binding}': ${message}`,
    );
  const audited = having('Audit').map(({ message, policy, binding, index, actions }) => ({
    message,
    policy,
    binding,
    expressionIndex: index,
    validationActions: actions,
  }));
  exchange.log.policyAnnotations = {
    ...Object.fromEntries(annotations),
    ...(audited.length > 0 && { [failureAnnotation]: JSON.stringify(audited) }),
  };
}

function buildDenial({ kind: { served }, place }: AdmissionRequest, failure: BindingFailure): Error {
  const binding = failure.binding === undefined ? '' : ` with binding '${failure.binding}'`;
  const message = `ValidatingAdmissionPolicy '${failure.policy}'${binding} denied request: ${failure.message}`;
  return apiError(
    failure.reason ?? 'Invalid',
    `${qualifiedResource(served)} "${place.name}" is forbidden: ${message}`,
    { ...resourceDetails(served, place.name), causes: [{ reason: policyDeniedCause, message }] },
  );
}

/**
 * An instance and its profile could each pass while the other is being written. So a write of either kind marks a key that
 * writes of the other depend on, and the later of the two is checked again. Instances do not wait for each other.
 */
function guardAgainstRace(
  { kind, object, place }: AdmissionRequest,
  { store }: WriteDeps,
): AdmissionResult | undefined {
  if (object === undefined || (kind.prefix !== instancePrefix && kind.prefix !== profilePrefix))
    return undefined;
  const keyOf = (isInstance: boolean): string =>
    `/admission/policies/${isInstance ? 'instances' : 'profiles'}/${crc32(place.namespace ?? '') % guardCount}`;
  const other = keyOf(kind.prefix !== instancePrefix);
  return {
    conditions: [{ key: other, revision: store.get(other)?.revision ?? 0 }],
    companions: [{ kind: 'put', key: keyOf(kind.prefix === instancePrefix), value: Buffer.from('{}') }],
  };
}
