# Tells kustomize which fields name other objects, so that they follow when namePrefix, nameSuffix or a generator renames those:
#   configurations: [muster.yaml]
# kustomize knows no wildcards: devices other than root, data and eth0 to eth3 need lines of their own, in a file beside this one.
nameReference:
  - kind: Image
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/image }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/image }
      - { group: muster.dev, kind: StorageVolume, path: spec/from/name }
  - kind: Profile
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/profiles }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/profiles }
  - kind: PlacementGroup
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/placement/placementGroup }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/placement/placementGroup }
  - kind: ClusterGroup
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/placement/clusterGroup }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/placement/clusterGroup }
      - { group: muster.dev, kind: Member, path: spec/groups }
  - kind: Member
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/placement/member }
      - { group: muster.dev, kind: Image, path: spec/source/member }
      - { group: muster.dev, kind: Network, path: spec/members/name }
      - { group: muster.dev, kind: StoragePool, path: spec/members/name }
  - kind: StoragePool
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/devices/root/disk/pool }
      - { group: muster.dev, kind: Profile, path: spec/devices/root/disk/pool }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/root/disk/pool }
      - { group: muster.dev, kind: StorageVolume, path: spec/pool }
  - kind: Network
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: NetworkForward, path: spec/network }
  - kind: NetworkACL
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: Network, path: spec/acls }
  - kind: NetworkAddressSet
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: NetworkACL, path: spec/ingress/rules/from/addressSet }
      - { group: muster.dev, kind: NetworkACL, path: spec/egress/rules/to/addressSet }
  - kind: StorageVolume
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/devices/data/disk/volume }
      - { group: muster.dev, kind: Profile, path: spec/devices/data/disk/volume }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/data/disk/volume }
      - { group: muster.dev, kind: Snapshot, path: spec/of/name }
  - kind: Instance
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Snapshot, path: spec/of/name }
      - { group: muster.dev, kind: NetworkForward, path: spec/targets/instance }
  - kind: Snapshot
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Instance, path: spec/from/name }
      - { group: muster.dev, kind: Instance, path: spec/restore/snapshot }
      - { group: muster.dev, kind: StorageVolume, path: spec/from/name }
      - { group: muster.dev, kind: StorageVolume, path: spec/restore/snapshot }
      - { group: muster.dev, kind: Image, path: spec/source/snapshot }
  - kind: ImageRemote
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Image, path: spec/source/remote }
