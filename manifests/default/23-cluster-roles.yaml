# Roles for the whole cluster, each with all of the one before it. None has Secrets, with which one could become anybody:
# that is why "edit" and "admin" are for a namespace. Add rules by a ClusterRole with the label muster.dev/aggregate-to.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:viewer
  annotations:
    muster.dev/description: Reading in the whole cluster, without Secrets and what is inside of instances
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-view: 'true'
    - matchLabels:
        muster.dev/aggregate-to: viewer
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:operator
  annotations:
    muster.dev/description: Instances and what they need in all namespaces, and the maintenance of members
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-view: 'true'
    - matchExpressions:
        - { key: muster.dev/aggregate-to, operator: In, values: [viewer, operator] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:manager
  annotations:
    muster.dev/description: Also namespaces and their limits, pools, networks and the audit log; no logins, rights or settings
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-view: 'true'
    - matchExpressions:
        - { key: muster.dev/aggregate-to, operator: In, values: [viewer, operator, manager] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-viewer
  labels:
    muster.dev/aggregate-to: viewer
rules:
  - apiGroups: [muster.dev]
    resources: [cephclusters, cephdisks, fencedevices, maintenancereviews, sessions]
    verbs: [get, list, watch]
  - apiGroups: [muster.dev]
    resources: [backuprestores, backupschedules, notifiers]
    verbs: [get, list, watch]
  - apiGroups: [muster.dev]
    resources: [members/resources, members/state, networks/state]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [permissions, policyviolations]
    verbs: [list]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings, clusterroles, clusterrolebindings]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, list, watch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    verbs: [get, list, watch]
  - nonResourceURLs: [/metrics]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-operator
  labels:
    muster.dev/aggregate-to: operator
rules:
  - apiGroups: [muster.dev]
    resources:
      - disruptionbudgets
      - images
      - instances
      - instancesets
      - maintenancereviews
      - networkacls
      - networkaddresssets
      - networkforwards
      - operations
      - placementgroups
      - profiles
      - replicators
      - snapshots
      - storagevolumes
      - transfers
      - trashitems
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [instancesets/scale]
    verbs: [get, update, patch]
  - apiGroups: [muster.dev]
    resources: [images/content]
    verbs: [get, update]
  - apiGroups: [muster.dev]
    resources: [instances/log, snapshots/content]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [instances/console, instances/eviction, instances/exec, instances/portforward]
    verbs: [create]
  - apiGroups: [muster.dev]
    resources: [instances/files]
    verbs: [get, update, delete]
  # To evacuate, restore and cordon a member is to change its spec.
  - apiGroups: [muster.dev]
    resources: [instances/state, members]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-manager
  labels:
    muster.dev/aggregate-to: manager
rules:
  - apiGroups: ['']
    resources: [limitranges, namespaces, resourcequotas]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [clustergroups, imageremotes, networks, networkzones, restrictions, storagepools]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [auditevents]
    verbs: [list]
