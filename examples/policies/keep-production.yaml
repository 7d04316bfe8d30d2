# In namespaces with the label stage=production, only those who may delete the namespace delete instances and volumes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: keep-production
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [muster.dev]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [instances, instancesets, storagevolumes]
    namespaceSelector:
      matchLabels: { stage: production }
  validations:
    - expression: authorizer.group('').resource('namespaces').name(request.namespace).check('delete').allowed()
      message: ask an administrator to delete this
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: keep-production
spec:
  policyName: keep-production
  validationActions: [Warn, Audit]
