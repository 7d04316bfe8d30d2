apiVersion: muster.dev/v1alpha1
kind: Cluster
metadata:
  name: cluster
spec:
  # After a minute without its host, an instance starts from its standby copy.
  healingThresholdSeconds: 60
