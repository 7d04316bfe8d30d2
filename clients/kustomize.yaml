# generated from crds/; do not edit
#
# Tells kustomize which fields name other objects, so that they follow namePrefix, nameSuffix and generators:
#   configurations: [muster.yaml]
# A reference follows only if its target is in the kustomization, and both have the same metadata.namespace.
#
# Not followed, because the value is NAMESPACE/NAME:
#   Cluster spec.hostAccess.*.instances.*
#   Network spec.grants.*.instances.*
#   Network spec.unfilteredInstances.*
#
# Followed only for some device names (disk: root, data; nic: eth0, eth1, eth2, eth3). List others in a second file:
#   InstanceSet spec.template.spec.devices.*.disk.volume
#   InstanceSet spec.template.spec.devices.*.disk.pool
#   InstanceSet spec.template.spec.devices.*.nic.network
#   InstanceSet spec.template.spec.devices.*.nic.acls.*
#   Instance spec.devices.*.disk.volume
#   Instance spec.devices.*.disk.pool
#   Instance spec.devices.*.nic.network
#   Instance spec.devices.*.nic.acls.*
#   Profile spec.devices.*.disk.volume
#   Profile spec.devices.*.disk.pool
#   Profile spec.devices.*.nic.network
#   Profile spec.devices.*.nic.acls.*
#
# Followed only if the referring object has metadata.namespace: muster-system, like its target:
#   BackupSchedule spec.credentialsSecretName
#   BackupSchedule spec.keySecretName
#   ClusterLink spec.tokenSecret
#   ClusterLink spec.preSharedKeySecret
#   Cluster spec.oidc.clientSecretName
#   Cluster spec.proxy.credentialsSecretName
#   FenceDevice spec.secretName
#   Member spec.preSharedKeySecret
#   Network spec.acls.*
#   Notifier spec.secretName
#
# Followed by name alone, whatever the field "kind" beside it says:
#   InstanceSet spec.template.spec.from.name
#   Instance spec.from.name
#   Operation spec.of.name
#   RestorePoint spec.items.*.name
#   Snapshot spec.of.name
#   StorageVolume spec.from.name
#   TrashItem spec.of.name
# prettier-ignore
nameReference:
  - kind: BackupSchedule
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: BackupRestore, path: spec/schedule }
      - { group: muster.dev, kind: RestorePoint, path: spec/schedule }
  - kind: ClusterGroup
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Cluster, path: spec/cpuBaselines/clusterGroup }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/placement/clusterGroup }
      - { group: muster.dev, kind: Instance, path: spec/placement/clusterGroup }
      - { group: muster.dev, kind: Member, path: spec/groups }
      - { group: muster.dev, kind: Restriction, path: spec/clusterGroups }
  - kind: ClusterLink
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: FenceDevice, path: spec/remote/cluster }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/live/cluster }
      - { group: muster.dev, kind: Instance, path: spec/live/cluster }
      - { group: muster.dev, kind: Replicator, path: spec/cluster }
      - { group: muster.dev, kind: Snapshot, path: spec/from/cluster }
      - { group: muster.dev, kind: Transfer, path: spec/from }
      - { group: muster.dev, kind: Transfer, path: spec/to }
  - kind: ConfigMap
    version: v1
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/userDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/vendorDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/networkConfigFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/sshKeys/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/env/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/envFrom/configMapRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/files/configMapRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/userDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/vendorDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/networkConfigFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/sshKeys/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/env/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/envFrom/configMapRef/name }
      - { group: muster.dev, kind: Instance, path: spec/files/configMapRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/userDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/vendorDataFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/networkConfigFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/sshKeys/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/env/valueFrom/configMapKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/envFrom/configMapRef/name }
      - { group: muster.dev, kind: Profile, path: spec/files/configMapRef/name }
  - kind: GitRepository
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: GitRepository, path: spec/dependsOn }
  - kind: Image
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/image }
      - { group: muster.dev, kind: Instance, path: spec/image }
      - { group: muster.dev, kind: Operation, path: spec/image }
      - { group: muster.dev, kind: Snapshot, path: spec/image }
      - { group: muster.dev, kind: StorageVolume, path: spec/from/name }
  - kind: ImageRemote
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Image, path: spec/source/remote }
  - kind: Instance
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/renamedFrom }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/boot/after }
      - { group: muster.dev, kind: Instance, path: spec/renamedFrom }
      - { group: muster.dev, kind: Instance, path: spec/boot/after }
      - { group: muster.dev, kind: NetworkForward, path: spec/targets/instance }
      - { group: muster.dev, kind: NetworkPort, path: spec/instance }
      - { group: muster.dev, kind: Operation, path: spec/of/name }
      - { group: muster.dev, kind: RestorePoint, path: spec/items/name }
      - { group: muster.dev, kind: Snapshot, path: spec/of/name }
      - { group: muster.dev, kind: TrashItem, path: spec/of/name }
  - kind: InstanceSet
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/boot/after }
      - { group: muster.dev, kind: Instance, path: spec/boot/after }
  - kind: Member
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: BackupRestore, path: spec/to/member }
      - { group: muster.dev, kind: BackupSchedule, path: spec/member }
      - { group: muster.dev, kind: CephDisk, path: spec/member }
      - { group: muster.dev, kind: Cluster, path: spec/upgradeHold/finish/withoutMembers }
      - { group: muster.dev, kind: FenceDevice, path: spec/member }
      - { group: muster.dev, kind: Image, path: spec/source/member }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/placement/member }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/standby/member }
      - { group: muster.dev, kind: Instance, path: spec/placement/member }
      - { group: muster.dev, kind: Instance, path: spec/standby/member }
      - { group: muster.dev, kind: MaintenanceReview, path: spec/member }
      - { group: muster.dev, kind: NetworkPort, path: spec/member }
      - { group: muster.dev, kind: Network, path: spec/bgp/peers/members }
      - { group: muster.dev, kind: Network, path: spec/members/name }
      - { group: muster.dev, kind: StoragePool, path: spec/members/name }
      - { group: muster.dev, kind: StorageVolume, path: spec/member }
      - { group: muster.dev, kind: TrashItem, path: spec/member }
  - kind: Namespace
    version: v1
    fieldSpecs:
      - { group: muster.dev, kind: BackupRestore, path: spec/of/namespace }
      - { group: muster.dev, kind: BackupRestore, path: spec/to/namespace }
      - { group: muster.dev, kind: BackupRestore, path: spec/items/namespace }
      - { group: muster.dev, kind: BackupSchedule, path: spec/namespaces }
      - { group: muster.dev, kind: Cluster, path: spec/lxdAPI/grantIn }
      - { group: muster.dev, kind: NetworkZone, path: spec/namespace }
      - { group: muster.dev, kind: Network, path: spec/namespaces }
      - { group: muster.dev, kind: Notifier, path: spec/match/namespace }
      - { group: muster.dev, kind: Snapshot, path: spec/from/namespace }
      - { group: muster.dev, kind: Transfer, path: spec/targetNamespace }
      - { group: muster.dev, kind: TrashItem, path: spec/of/namespace }
  - kind: Network
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Cluster, path: spec/hostAccess/networks }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: NetworkForward, path: spec/network }
      - { group: muster.dev, kind: NetworkPort, path: spec/network }
      - { group: muster.dev, kind: NetworkZone, path: spec/networks }
      - { group: muster.dev, kind: Network, path: spec/peers }
      - { group: muster.dev, kind: Network, path: spec/ovn/uplink }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth0/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth1/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth2/nic/network }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth3/nic/network }
      - { group: muster.dev, kind: Restriction, path: spec/networks }
  - kind: NetworkACL
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth1/nic/acls }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth2/nic/acls }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/eth3/nic/acls }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth1/nic/acls }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth2/nic/acls }
      - { group: muster.dev, kind: Instance, path: spec/devices/eth3/nic/acls }
      - { group: muster.dev, kind: NetworkPort, path: spec/acls }
      - { group: muster.dev, kind: Network, path: spec/acls }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth0/nic/acls }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth1/nic/acls }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth2/nic/acls }
      - { group: muster.dev, kind: Profile, path: spec/devices/eth3/nic/acls }
  - kind: NetworkAddressSet
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: NetworkACL, path: spec/ingress/rules/from/addressSet }
      - { group: muster.dev, kind: NetworkACL, path: spec/egress/rules/to/addressSet }
  - kind: PlacementGroup
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/placement/placementGroup }
      - { group: muster.dev, kind: Instance, path: spec/placement/placementGroup }
  - kind: Profile
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/profiles }
      - { group: muster.dev, kind: Instance, path: spec/profiles }
  - kind: RestorePoint
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Operation, path: spec/restorePoint }
  - kind: Secret
    version: v1
    fieldSpecs:
      - { group: muster.dev, kind: BackupSchedule, path: spec/credentialsSecretName }
      - { group: muster.dev, kind: BackupSchedule, path: spec/keySecretName }
      - { group: muster.dev, kind: ClusterLink, path: spec/tokenSecret }
      - { group: muster.dev, kind: ClusterLink, path: spec/preSharedKeySecret }
      - { group: muster.dev, kind: Cluster, path: spec/oidc/clientSecretName }
      - { group: muster.dev, kind: Cluster, path: spec/proxy/credentialsSecretName }
      - { group: muster.dev, kind: FenceDevice, path: spec/secretName }
      - { group: muster.dev, kind: GitRepository, path: spec/secretName }
      - { group: muster.dev, kind: GitRepository, path: spec/webhookSecretName }
      - { group: muster.dev, kind: GitRepository, path: spec/decryptionSecretName }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/userDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/vendorDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/networkConfigFrom/secretKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/cloudInit/sshKeys/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/env/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/envFrom/secretRef/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/files/secretRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/userDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/vendorDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/networkConfigFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/cloudInit/sshKeys/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/env/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Instance, path: spec/envFrom/secretRef/name }
      - { group: muster.dev, kind: Instance, path: spec/files/secretRef/name }
      - { group: muster.dev, kind: Member, path: spec/preSharedKeySecret }
      - { group: muster.dev, kind: Notifier, path: spec/secretName }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/userDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/vendorDataFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/networkConfigFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/cloudInit/sshKeys/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/env/valueFrom/secretKeyRef/name }
      - { group: muster.dev, kind: Profile, path: spec/envFrom/secretRef/name }
      - { group: muster.dev, kind: Profile, path: spec/files/secretRef/name }
  - kind: ServiceAccount
    version: v1
    fieldSpecs:
      - { group: muster.dev, kind: GitRepository, path: spec/serviceAccountName }
  - kind: Snapshot
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Image, path: spec/source/snapshot }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/from/name }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/restore/snapshot }
      - { group: muster.dev, kind: Instance, path: spec/from/name }
      - { group: muster.dev, kind: Instance, path: spec/restore/snapshot }
      - { group: muster.dev, kind: Operation, path: spec/snapshot }
      - { group: muster.dev, kind: Snapshot, path: spec/renamedFrom/name }
      - { group: muster.dev, kind: Snapshot, path: spec/group }
      - { group: muster.dev, kind: Snapshot, path: spec/capture/volumes/snapshot }
      - { group: muster.dev, kind: Snapshot, path: spec/replaces }
      - { group: muster.dev, kind: StorageVolume, path: spec/from/name }
      - { group: muster.dev, kind: StorageVolume, path: spec/restore/snapshot }
      - { group: muster.dev, kind: TrashItem, path: spec/snapshots/capture/volumes/snapshot }
  - kind: StoragePool
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: BackupRestore, path: spec/to/pool }
      - { group: muster.dev, kind: BackupRestore, path: spec/newPools }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/moveToPool }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/root/disk/pool }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/data/disk/pool }
      - { group: muster.dev, kind: InstanceSet, path: spec/volumeClaimTemplates/spec/pool }
      - { group: muster.dev, kind: Instance, path: spec/moveToPool }
      - { group: muster.dev, kind: Instance, path: spec/devices/root/disk/pool }
      - { group: muster.dev, kind: Instance, path: spec/devices/data/disk/pool }
      - { group: muster.dev, kind: Operation, path: spec/pool }
      - { group: muster.dev, kind: Profile, path: spec/devices/root/disk/pool }
      - { group: muster.dev, kind: Profile, path: spec/devices/data/disk/pool }
      - { group: muster.dev, kind: Restriction, path: spec/pools }
      - { group: muster.dev, kind: StorageVolume, path: spec/pool }
      - { group: muster.dev, kind: TrashItem, path: spec/pool }
  - kind: StorageVolume
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/root/disk/volume }
      - { group: muster.dev, kind: InstanceSet, path: spec/template/spec/devices/data/disk/volume }
      - { group: muster.dev, kind: Instance, path: spec/devices/root/disk/volume }
      - { group: muster.dev, kind: Instance, path: spec/devices/data/disk/volume }
      - { group: muster.dev, kind: Operation, path: spec/of/name }
      - { group: muster.dev, kind: Profile, path: spec/devices/root/disk/volume }
      - { group: muster.dev, kind: Profile, path: spec/devices/data/disk/volume }
      - { group: muster.dev, kind: RestorePoint, path: spec/items/name }
      - { group: muster.dev, kind: RestorePoint, path: spec/items/capture/missingVolumes }
      - { group: muster.dev, kind: Snapshot, path: spec/of/name }
      - { group: muster.dev, kind: Snapshot, path: spec/capture/missingVolumes }
      - { group: muster.dev, kind: Snapshot, path: spec/capture/volumes/name }
      - { group: muster.dev, kind: TrashItem, path: spec/of/name }
      - { group: muster.dev, kind: TrashItem, path: spec/snapshots/capture/missingVolumes }
      - { group: muster.dev, kind: TrashItem, path: spec/snapshots/capture/volumes/name }
  - kind: TrashItem
    group: muster.dev
    fieldSpecs:
      - { group: muster.dev, kind: Operation, path: spec/trashItem/name }
