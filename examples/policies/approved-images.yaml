# Images come only from the listed remotes and aliases, and not from files, URLs or snapshots.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: approved-images
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [muster.dev]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [images]
  variables:
    - name: approved
      expression: "['images:debian/', 'images:alpine/', 'ubuntu:24.04']"
    - name: source
      expression: object.spec.source.?remote.orValue('') + ':' + object.spec.source.?alias.orValue('')
  validations:
    - expression: variables.approved.exists(prefix, variables.source.startsWith(prefix))
      messageExpression: "'the source of an image must begin with one of: ' + variables.approved.join(', ')"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: approved-images
spec:
  policyName: approved-images
  validationActions: [Warn, Audit]
