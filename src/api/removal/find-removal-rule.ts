import { removalRules } from '../generated/removal-rules.ts';
import { musterApiVersion, type KubernetesObject } from '../meta.ts';
import type { RemovalRule } from './removal-rule.ts';

const rbac = 'rbac.authorization.k8s.io/v1';
const foreignKeys = { holds: 'state', loss: 'the keys that its manifest does not set' } as const;

/** The kinds that have no file in `crds/`, by `apiVersion` and kind. */
const builtInRules: Readonly<Record<string, RemovalRule>> = {
  'v1 ConfigMap': foreignKeys,
  'v1 Event': { holds: 'nothing' },
  'v1 LimitRange': { holds: 'limit' },
  'v1 Namespace': { holds: 'data', loss: 'its contents, restore points and trash' },
  'v1 ResourceQuota': { holds: 'limit' },
  'v1 Secret': foreignKeys,
  'v1 ServiceAccount': { holds: 'access', loss: 'its tokens' },
  'admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy': { holds: 'limit' },
  'admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding': { holds: 'limit' },
  'apiextensions.k8s.io/v1 CustomResourceDefinition': { holds: 'data', loss: 'the objects of its kind' },
  'coordination.k8s.io/v1 Lease': { holds: 'nothing' },
  [`${rbac} ClusterRole`]: { holds: 'access' },
  [`${rbac} ClusterRoleBinding`]: { holds: 'access' },
  [`${rbac} Role`]: { holds: 'access' },
  [`${rbac} RoleBinding`]: { holds: 'access' },
};

/** Undefined for a user's own kind, which counts only for what its objects own. */
export function findRemovalRule({
  apiVersion,
  kind,
}: Pick<KubernetesObject, 'apiVersion' | 'kind'>): RemovalRule | undefined {
  return apiVersion === musterApiVersion ? removalRules[kind] : builtInRules[`${apiVersion} ${kind}`];
}
