// Kubernetes' ValidatingAdmissionPolicy and its binding, in version v1.
import type { LabelSelector } from '../builtin.ts';
import { musterApiVersion, type KubernetesObject } from '../meta.ts';
import type { Resource } from '../resource.ts';

export const admissionGroup = 'admissionregistration.k8s.io';

export type AdmissionOperation = 'CREATE' | 'DELETE' | 'UPDATE';
export type ValidationAction = 'Audit' | 'Deny' | 'Warn';

export interface ResourceRule {
  operations?: string[];
  apiGroups?: string[];
  apiVersions?: string[];
  resources?: string[];
  resourceNames?: string[];
  scope?: string;
}

export interface MatchResources {
  namespaceSelector?: LabelSelector;
  objectSelector?: LabelSelector;
  resourceRules?: ResourceRule[];
  excludeResourceRules?: ResourceRule[];
  matchPolicy?: string;
}

export interface NamedExpression {
  name: string;
  expression: string;
}

export interface PolicyValidation {
  expression: string;
  message?: string;
  messageExpression?: string;
  reason?: 'Forbidden' | 'Invalid' | 'RequestEntityTooLarge' | 'Unauthorized';
}

export interface AdmissionPolicySpec {
  paramKind?: { apiVersion: string; kind: string };
  matchConstraints?: MatchResources;
  matchConditions?: NamedExpression[];
  variables?: NamedExpression[];
  validations?: PolicyValidation[];
  auditAnnotations?: { key: string; valueExpression: string }[];
  failurePolicy?: 'Fail' | 'Ignore';
}

export interface AdmissionPolicy extends KubernetesObject {
  spec: AdmissionPolicySpec;
}

export interface AdmissionPolicyBinding extends KubernetesObject {
  spec: {
    policyName: string;
    validationActions: ValidationAction[];
    matchResources?: MatchResources;
    paramRef?: {
      name?: string;
      namespace?: string;
      selector?: LabelSelector;
      parameterNotFoundAction?: 'Allow' | 'Deny';
    };
  };
}

export const admissionPolicies: Resource<AdmissionPolicy> = {
  apiVersion: `${admissionGroup}/v1`,
  kind: 'ValidatingAdmissionPolicy',
  plural: 'validatingadmissionpolicies',
  namespaced: false,
};

export const admissionPolicyBindings: Resource<AdmissionPolicyBinding> = {
  apiVersion: `${admissionGroup}/v1`,
  kind: 'ValidatingAdmissionPolicyBinding',
  plural: 'validatingadmissionpolicybindings',
  namespaced: false,
};

/** The reason of a cause when a policy has denied the request. */
export const policyDeniedCause = 'PolicyDenied';

/** A virtual resource that lists the stored objects which a bound policy would not admit. */
export const policyViolations = {
  apiVersion: musterApiVersion,
  kind: 'PolicyViolation',
  plural: 'policyviolations',
  namespaced: true,
};

export interface PolicyViolation {
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
  readonly policy: string;
  readonly binding: string;
  readonly actions: readonly ValidationAction[];
  readonly message: string;
}
