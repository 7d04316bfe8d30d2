apiVersion: muster.dev/v1alpha1
kind: Member
metadata:
  name: rome2
spec:
  address: 198.51.100.12:8443
  preSharedKeySecret: rome2-key
