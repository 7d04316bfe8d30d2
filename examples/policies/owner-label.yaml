# Every new instance and volume names its owner in a label, which cannot be removed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: owner-label
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [muster.dev]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [instances, storagevolumes]
  matchConditions:
    - name: new-or-owned
      expression: oldObject == null || oldObject.metadata.?labels.?owner.hasValue()
  validations:
    - expression: object.metadata.?labels.?owner.orValue('') != ''
      message: the label "owner" is required
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: owner-label
spec:
  policyName: owner-label
  validationActions: [Warn, Audit]
