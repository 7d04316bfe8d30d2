# This host runs "muster init", so it needs no key.
apiVersion: muster.dev/v1alpha1
kind: Member
metadata:
  name: paris1
spec:
  address: 192.0.2.11:8443
