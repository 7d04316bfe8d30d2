apiVersion: muster.dev/v1alpha1
kind: ClusterLink
metadata:
  name: paris
spec:
  addresses: ['192.0.2.11:8443', '192.0.2.12:8443']
  preSharedKeySecret: link-key
