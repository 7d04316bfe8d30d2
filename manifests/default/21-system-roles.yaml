# What a member's host agent may do with its certificate (group system:members). The API besides lets it change only
# the parts of objects that are its own: its Member, the instances placed on it, its entry in status.members.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:host-agent
rules:
  - apiGroups: [muster.dev]
    resources: ['*']
    verbs: [get, list, watch]
  - apiGroups: [muster.dev]
    resources: [images/content, instances/state]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [instances/transfer, snapshots/transfer, storagevolumes/transfer]
    verbs: [update]
  - apiGroups: [muster.dev]
    resources: [clusterlinks/proxy]
    verbs: [create, delete, patch, update]
  - apiGroups: [muster.dev]
    resources:
      - members/status
      - instances/status
      - images/status
      - storagepools/status
      - storagevolumes/status
      - snapshots/status
      - networkforwards/status
      - networks/status
      - networkzones/status
      - cephclusters/status
      - trashitems/status
    verbs: [get, update, patch]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [zone-keys, ovn-client, bgp-passwords, ceph-keys, registry-credentials]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [trashitems, trashitems/finalizers]
    verbs: [create, update, patch, delete]
  # Taking a finalizer away is a change of metadata, so it needs the object itself.
  - apiGroups: [muster.dev]
    resources:
      [
        instances,
        instances/finalizers,
        snapshots,
        snapshots/finalizers,
        storagevolumes,
        storagevolumes/finalizers,
      ]
    verbs: [update, patch]
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: ['']
    resources: [events]
    verbs: [create, get, patch, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: muster:host-agents
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster:host-agent
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:members
