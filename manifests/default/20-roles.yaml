# The roles that bindings of yours name. Add rules to admin, edit and view by a ClusterRole with the label
# rbac.authorization.k8s.io/aggregate-to-admin, -edit or -view.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-admin
  annotations:
    muster.dev/description: Everything
rules:
  - apiGroups: ['*']
    resources: ['*']
    verbs: ['*']
  - nonResourceURLs: ['*']
    verbs: ['*']
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-admin
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-admin
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:masters
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: admin
  annotations:
    muster.dev/description: Everything within a namespace, its roles and bindings included
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-admin: 'true'
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: edit
  annotations:
    muster.dev/description: Everything within a namespace but its roles and bindings
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-edit: 'true'
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: view
  annotations:
    muster.dev/description: Reading, without Secrets
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        rbac.authorization.k8s.io/aggregate-to-view: 'true'
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:git-planner
  annotations:
    muster.dev/description: Only plans for Git repositories, as a job for pull requests needs
rules:
  - apiGroups: [muster.dev]
    resources: [gitrepositories]
    verbs: [plan]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-admin
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  # Who makes a token has the rights of its account, which a binding may have made more than those of "edit".
  - apiGroups: ['']
    resources: [serviceaccounts]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: ['']
    resources: [serviceaccounts/token]
    verbs: [create]
  # A plan runs as the repository's account. Held here so that muster:git-planner can be given to others.
  - apiGroups: [muster.dev]
    resources: [gitrepositories]
    verbs: [plan]
  - apiGroups: [muster.dev]
    resources: [auditevents, permissions]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  - apiGroups: ['']
    resources: [configmaps, secrets, events]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [instances, profiles, images, placementgroups, snapshots, storagevolumes]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [disruptionbudgets, gitrepositories, instancesets, instancesets/scale]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [networkacls, networkaddresssets, networkforwards]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [operations, replicators, transfers]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [images/content]
    verbs: [get, update]
  - apiGroups: [muster.dev]
    resources: [snapshots/content]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [trashitems]
    verbs: [delete, deletecollection]
  - apiGroups: [muster.dev]
    resources: [instances/console, instances/exec, instances/portforward]
    verbs: [create]
  - apiGroups: [muster.dev]
    resources: [instances/files]
    verbs: [get, update, delete]
  - apiGroups: [muster.dev]
    resources: [instances/log]
    verbs: [get]
  # To start and stop: held here so that it can be given to others.
  - apiGroups: [muster.dev]
    resources: [instances/state]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: muster:aggregate-to-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups: [muster.dev]
    resources: [instances/state]
    verbs: [get]
  - apiGroups: [muster.dev]
    resources: [usages]
    verbs: [list]
  - apiGroups: ['']
    resources:
      - configmaps
      - events
      - limitranges
      - namespaces
      - resourcequotas
      - serviceaccounts
      - endpoints
      - persistentvolumeclaims
      - replicationcontrollers
      - services
    verbs: [get, list, watch]
  # Nothing is ever there, but clients look.
  - apiGroups: [apps, batch, networking.k8s.io]
    resources: ['*']
    verbs: [get, list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch]
  - apiGroups: [muster.dev]
    resources: [imageremotes/images]
    verbs: [get]
  # Not "*": that has the content of images in it.
  - apiGroups: [muster.dev]
    resources:
      - clustergroups
      - clusterlinks
      - clusters
      - disruptionbudgets
      - gitrepositories
      - identities
      - imageremotes
      - images
      - instances
      - instancesets
      - members
      - networkacls
      - networkaddresssets
      - networkforwards
      - networkports
      - networks
      - networkzones
      - operations
      - placementgroups
      - profiles
      - replicators
      - restorepoints
      - restrictions
      - snapshots
      - storagepools
      - storagevolumes
      - transfers
      - trashitems
    verbs: [get, list, watch]
