apiVersion: muster.dev/v1alpha1
kind: Cluster
metadata:
  name: cluster
spec:
  # After a minute without its host, an instance starts from its standby copy.
  healingThresholdSeconds: 60
  # For the shop's own GitRepository, if the server is private. Every namespace can then try to fetch it, so require a login.
  gitServers: [https://git.example.org/site.git]
