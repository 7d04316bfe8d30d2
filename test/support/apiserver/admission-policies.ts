export const policiesPath = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
export const bindingsPath = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings';
const apiVersion = 'admissionregistration.k8s.io/v1';

export function buildRule(resource: string, operations: readonly string[] = ['CREATE', 'UPDATE']) {
  return { apiGroups: ['*'], apiVersions: ['*'], operations, resources: [resource] };
}

/** Unless the spec says otherwise, it sees the creations and updates of instances. */
export function buildPolicy(name: string, spec: object) {
  const matchConstraints = { resourceRules: [buildRule('instances')] };
  return {
    apiVersion,
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name },
    spec: { matchConstraints, ...spec },
  };
}

/** Unless the spec says otherwise, it denies. */
export function buildBinding(name: string, spec: object = {}) {
  return {
    apiVersion,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name },
    spec: { policyName: name, validationActions: ['Deny'], ...spec },
  };
}
