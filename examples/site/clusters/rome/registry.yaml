apiVersion: muster.dev/v1alpha1
kind: ImageRemote
metadata:
  name: registry
spec:
  protocol: oci
  url: https://registry.example.org
