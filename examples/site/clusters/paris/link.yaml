apiVersion: muster.dev/v1alpha1
kind: ClusterLink
metadata:
  name: rome
spec:
  addresses: ['198.51.100.11:8443', '198.51.100.12:8443']
  preSharedKeySecret: link-key
