apiVersion: muster.dev/v1alpha1
kind: Member
metadata:
  name: paris2
spec:
  address: 192.0.2.12:8443
  preSharedKeySecret: paris2-key
