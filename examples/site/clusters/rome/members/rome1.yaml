# This host runs "muster init", so it needs no key.
apiVersion: muster.dev/v1alpha1
kind: Member
metadata:
  name: rome1
spec:
  address: 198.51.100.11:8443
