// generated from crds/; do not edit
import type { Resource } from '../resource.ts';
import type { BackupRestore } from './backup-restore.ts';
import type { BackupSchedule } from './backup-schedule.ts';
import type { CephCluster } from './ceph-cluster.ts';
import type { CephDisk } from './ceph-disk.ts';
import type { ClusterGroup } from './cluster-group.ts';
import type { ClusterLink } from './cluster-link.ts';
import type { Cluster } from './cluster.ts';
import type { DisruptionBudget } from './disruption-budget.ts';
import type { FenceDevice } from './fence-device.ts';
import type { GitRepository } from './git-repository.ts';
import type { Identity } from './identity.ts';
import type { ImageRemote } from './image-remote.ts';
import type { Image } from './image.ts';
import type { InstanceSet } from './instance-set.ts';
import type { Instance } from './instance.ts';
import type { MaintenanceReview } from './maintenance-review.ts';
import type { Member } from './member.ts';
import type { NetworkACL } from './network-acl.ts';
import type { NetworkAddressSet } from './network-address-set.ts';
import type { NetworkForward } from './network-forward.ts';
import type { NetworkPort } from './network-port.ts';
import type { NetworkZone } from './network-zone.ts';
import type { Network } from './network.ts';
import type { Notifier } from './notifier.ts';
import type { Operation } from './operation.ts';
import type { PlacementGroup } from './placement-group.ts';
import type { Profile } from './profile.ts';
import type { Replicator } from './replicator.ts';
import type { RestorePoint } from './restore-point.ts';
import type { Restriction } from './restriction.ts';
import type { Session } from './session.ts';
import type { Snapshot } from './snapshot.ts';
import type { StoragePool } from './storage-pool.ts';
import type { StorageVolume } from './storage-volume.ts';
import type { Transfer } from './transfer.ts';
import type { TrashItem } from './trash-item.ts';

export const backupRestores: Resource<BackupRestore> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'BackupRestore',
  plural: 'backuprestores',
  namespaced: false,
};

export const backupSchedules: Resource<BackupSchedule> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'BackupSchedule',
  plural: 'backupschedules',
  namespaced: false,
};

export const cephClusters: Resource<CephCluster> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'CephCluster',
  plural: 'cephclusters',
  namespaced: false,
};

export const cephDisks: Resource<CephDisk> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'CephDisk',
  plural: 'cephdisks',
  namespaced: false,
};

export const clusterGroups: Resource<ClusterGroup> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'ClusterGroup',
  plural: 'clustergroups',
  namespaced: false,
};

export const clusterLinks: Resource<ClusterLink> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'ClusterLink',
  plural: 'clusterlinks',
  namespaced: false,
};

export const clusters: Resource<Cluster> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Cluster',
  plural: 'clusters',
  namespaced: false,
};

export const disruptionBudgets: Resource<DisruptionBudget> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'DisruptionBudget',
  plural: 'disruptionbudgets',
  namespaced: true,
};

export const fenceDevices: Resource<FenceDevice> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'FenceDevice',
  plural: 'fencedevices',
  namespaced: false,
};

export const gitRepositories: Resource<GitRepository> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'GitRepository',
  plural: 'gitrepositories',
  namespaced: true,
};

export const identities: Resource<Identity> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Identity',
  plural: 'identities',
  namespaced: false,
};

export const imageRemotes: Resource<ImageRemote> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'ImageRemote',
  plural: 'imageremotes',
  namespaced: false,
};

export const images: Resource<Image> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Image',
  plural: 'images',
  namespaced: true,
};

export const instanceSets: Resource<InstanceSet> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'InstanceSet',
  plural: 'instancesets',
  namespaced: true,
};

export const instances: Resource<Instance> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Instance',
  plural: 'instances',
  namespaced: true,
};

export const maintenanceReviews: Resource<MaintenanceReview> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'MaintenanceReview',
  plural: 'maintenancereviews',
  namespaced: false,
};

export const members: Resource<Member> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Member',
  plural: 'members',
  namespaced: false,
};

export const networkACLs: Resource<NetworkACL> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'NetworkACL',
  plural: 'networkacls',
  namespaced: true,
};

export const networkAddressSets: Resource<NetworkAddressSet> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'NetworkAddressSet',
  plural: 'networkaddresssets',
  namespaced: true,
};

export const networkForwards: Resource<NetworkForward> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'NetworkForward',
  plural: 'networkforwards',
  namespaced: true,
};

export const networkPorts: Resource<NetworkPort> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'NetworkPort',
  plural: 'networkports',
  namespaced: true,
};

export const networkZones: Resource<NetworkZone> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'NetworkZone',
  plural: 'networkzones',
  namespaced: false,
};

export const networks: Resource<Network> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Network',
  plural: 'networks',
  namespaced: false,
};

export const notifiers: Resource<Notifier> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Notifier',
  plural: 'notifiers',
  namespaced: false,
};

export const operations: Resource<Operation> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Operation',
  plural: 'operations',
  namespaced: true,
};

export const placementGroups: Resource<PlacementGroup> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'PlacementGroup',
  plural: 'placementgroups',
  namespaced: true,
};

export const profiles: Resource<Profile> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Profile',
  plural: 'profiles',
  namespaced: true,
};

export const replicators: Resource<Replicator> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Replicator',
  plural: 'replicators',
  namespaced: true,
};

export const restorePoints: Resource<RestorePoint> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'RestorePoint',
  plural: 'restorepoints',
  namespaced: true,
};

export const restrictions: Resource<Restriction> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Restriction',
  plural: 'restrictions',
  namespaced: true,
};

export const sessions: Resource<Session> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Session',
  plural: 'sessions',
  namespaced: false,
};

export const snapshots: Resource<Snapshot> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Snapshot',
  plural: 'snapshots',
  namespaced: true,
};

export const storagePools: Resource<StoragePool> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'StoragePool',
  plural: 'storagepools',
  namespaced: false,
};

export const storageVolumes: Resource<StorageVolume> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'StorageVolume',
  plural: 'storagevolumes',
  namespaced: true,
};

export const transfers: Resource<Transfer> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Transfer',
  plural: 'transfers',
  namespaced: true,
};

export const trashItems: Resource<TrashItem> = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'TrashItem',
  plural: 'trashitems',
  namespaced: true,
};
