# Every instance with the label role=database has a standby copy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: databases-have-standby
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [muster.dev]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [instances]
    objectSelector:
      matchLabels: { role: database }
  validations:
    - expression: has(object.spec.standby)
      message: a database needs spec.standby
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: databases-have-standby
spec:
  policyName: databases-have-standby
  validationActions: [Warn, Audit]
