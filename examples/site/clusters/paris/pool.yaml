apiVersion: muster.dev/v1alpha1
kind: StoragePool
metadata:
  name: data
spec:
  driver: btrfs
  # A loop file on each member. To use disks, list them in spec.members.
  size: 10GiB
