apiVersion: v1
kind: ServiceAccount
metadata:
  name: git
  namespace: shop
---
apiVersion: muster.dev/v1alpha1
kind: GitRepository
metadata:
  name: shop
  namespace: shop
spec:
  url: https://git.example.org/site.git
  path: tenants/shop
  serviceAccountName: git
  decryptionSecretName: age-key
  hold: DataLoss
