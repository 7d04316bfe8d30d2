# Thin volumes on LVM: see docs/how-to/lvm.md.
apiVersion: muster.dev/v1alpha1
kind: StoragePool
metadata:
  name: thin
spec:
  driver: lvm
  size: 50GiB # of the file, on members that name no source
  volumeSize: 5GiB
  takeOver: true
  members:
    - { name: n2, source: /dev/disk/by-id/nvme-example } # used only if it holds nothing
    - { name: n3, source: example-vg } # a volume group that is there
