apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    muster.dev/replica-mode: leader
  annotations:
    muster.dev/replica-cluster: rome
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: shop
  namespace: shop
spec:
  hard: { count/instances.muster.dev: '10', memory: 16Gi }
