# Needs a Ceph with a file system, and its ceph.conf and keyring on every member: see docs/how-to/ceph.md.
apiVersion: muster.dev/v1alpha1
kind: StoragePool
metadata:
  name: disks
spec:
  driver: ceph
  ceph: { osdPool: muster }
---
apiVersion: muster.dev/v1alpha1
kind: StoragePool
metadata:
  name: files
spec:
  driver: cephfs
  cephfs: { path: /muster }
---
apiVersion: muster.dev/v1alpha1
kind: StorageVolume
metadata:
  name: uploads
  namespace: default
spec: { pool: files, size: 20GiB }
---
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata:
  name: gallery
  namespace: default
spec:
  image: busybox
  devices:
    root: { type: disk, disk: { path: /, pool: disks } }
    uploads: { type: disk, disk: { path: /srv/uploads, volume: uploads } }
