# Every instance has a memory limit, of its own or from a profile, of at most the size in a ConfigMap.
apiVersion: v1
kind: ConfigMap
metadata:
  name: memory-limit
  namespace: muster-system
data:
  max: 16GiB
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: memory-limit
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [muster.dev]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [instances]
  paramKind: { apiVersion: v1, kind: ConfigMap }
  variables:
    - name: memory
      expression: object.spec.?resources.?memory.orValue('')
  validations:
    - expression: isByteSize(variables.memory) && byteSize(variables.memory) <= byteSize(params.data.max)
      messageExpression: "'spec.resources.memory must be a size of at most ' + params.data.max"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: memory-limit
spec:
  policyName: memory-limit
  validationActions: [Warn, Audit]
  paramRef: { name: memory-limit, namespace: muster-system, parameterNotFoundAction: Deny }
