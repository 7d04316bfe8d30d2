# An instance on a local disk that outlives its member, in a cluster with a healing threshold: see docs/how-to/healing.md.
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: wiki
  namespace: default
spec:
  image: busybox
  standby:
    everySeconds: 900
    maxAgeSeconds: 3600
