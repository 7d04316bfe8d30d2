# A zpool in a file on each member, and on n2 on a disk that holds nothing: see docs/how-to/zfs.md.
apiVersion: muster.dev/v1alpha1
kind: StoragePool
metadata:
  name: tank
spec:
  driver: zfs
  size: 20GiB
  members:
    - { name: n2, source: /dev/disk/by-id/nvme-EXAMPLE }
