# The team and its repository administer the namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: team
  namespace: shop
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: shop }
  - { kind: ServiceAccount, name: git, namespace: shop }
---
# The other cluster may replicate into it, also instances that use the database's password.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rome
  namespace: shop
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'muster:link-peer' }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: User, name: 'system:link:rome' }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: db-password
  namespace: shop
rules:
  - { apiGroups: [''], resources: [secrets], resourceNames: [db-password], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rome-db-password
  namespace: shop
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: db-password }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: User, name: 'system:link:rome' }
