apiVersion: muster.dev/v1alpha1
kind: Member
metadata:
  name: paris3
spec:
  address: 192.0.2.13:8443
  preSharedKeySecret: paris3-key
