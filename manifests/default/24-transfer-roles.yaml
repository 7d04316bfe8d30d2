# What a linked cluster may do in a namespace, once a RoleBinding there gives it one of these: see docs/how-to/replication.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:link-source
  annotations:
    muster.dev/description: Fetching copies of instances and volumes
rules:
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [instances, profiles, storagevolumes]
    verbs: [get, list]
  - apiGroups: [muster.dev]
    resources: [networkacls, networkaddresssets]
    verbs: [get, list]
  - apiGroups: [muster.dev]
    resources: [snapshots]
    verbs: [get, list, create, delete]
  - apiGroups: [muster.dev]
    resources: [instances/transfer, snapshots/transfer]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:link-peer
  annotations:
    muster.dev/description: Fetching, bringing and moving instances and volumes
rules:
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [instances, profiles, storagevolumes]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [muster.dev]
    resources: [networkacls, networkaddresssets]
    verbs: [get, list, create, patch]
  - apiGroups: [muster.dev]
    resources: [snapshots]
    verbs: [get, list, create, delete]
  - apiGroups: [muster.dev]
    resources: [instances/transfer, snapshots/transfer]
    verbs: [update]
---
# The Transfers of this cluster write with no more rights than those of another one.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster:transfers
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster:link-peer
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:transfers
