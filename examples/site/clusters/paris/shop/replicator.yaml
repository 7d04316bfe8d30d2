apiVersion: muster.dev/v1alpha1
kind: Replicator
metadata:
  name: to-rome
  namespace: shop
spec:
  cluster: rome
  schedule: '* * * * *'
