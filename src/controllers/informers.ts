import { namespaces, type Namespace } from '../api/builtin.ts';
import type { BackupRestore } from '../api/generated/backup-restore.ts';
import type { CephCluster } from '../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../api/generated/ceph-disk.ts';
import type { Cluster } from '../api/generated/cluster.ts';
import type { ClusterGroup } from '../api/generated/cluster-group.ts';
import type { ClusterLink } from '../api/generated/cluster-link.ts';
import type { DisruptionBudget } from '../api/generated/disruption-budget.ts';
import type { FenceDevice } from '../api/generated/fence-device.ts';
import type { Image } from '../api/generated/image.ts';
import type { InstanceSet } from '../api/generated/instance-set.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { MaintenanceReview } from '../api/generated/maintenance-review.ts';
import type { Member } from '../api/generated/member.ts';
import type { NetworkACL } from '../api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../api/generated/network-address-set.ts';
import type { NetworkForward } from '../api/generated/network-forward.ts';
import type { NetworkPort } from '../api/generated/network-port.ts';
import type { NetworkZone } from '../api/generated/network-zone.ts';
import type { Network } from '../api/generated/network.ts';
import type { PlacementGroup } from '../api/generated/placement-group.ts';
import type { Profile } from '../api/generated/profile.ts';
import type { Restriction } from '../api/generated/restriction.ts';
import {
  backupRestores,
  cephClusters,
  cephDisks,
  clusterGroups,
  clusterLinks,
  clusters,
  fenceDevices,
  images,
  instances,
  members,
  networkACLs,
  networkAddressSets,
  networkForwards,
  networkPorts,
  networks,
  networkZones,
  operations,
  placementGroups,
  profiles,
  restrictions,
  snapshots,
  storagePools,
  storageVolumes,
  instanceSets,
  maintenanceReviews,
  disruptionBudgets,
  replicators,
  transfers,
} from '../api/generated/resources.ts';
import type { Replicator } from '../api/generated/replicator.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import type { Transfer } from '../api/generated/transfer.ts';
import { createInformer, type InformerOptions } from '../runtime/create-informer.ts';
import type { Informer } from '../runtime/informer.ts';
import type { Operation } from '../api/generated/operation.ts';

/** The controllers' caches, which other readers of the same kinds may share. */
export interface ControllerInformers {
  readonly clusters: Informer<Cluster>;
  readonly members: Informer<Member>;
  readonly backupRestores: Informer<BackupRestore>;
  readonly cephClusters: Informer<CephCluster>;
  readonly cephDisks: Informer<CephDisk>;
  readonly fenceDevices: Informer<FenceDevice>;
  readonly links: Informer<ClusterLink>;
  readonly clusterGroups: Informer<ClusterGroup>;
  readonly placementGroups: Informer<PlacementGroup>;
  readonly instances: Informer<Instance>;
  readonly instanceSets: Informer<InstanceSet>;
  readonly maintenanceReviews: Informer<MaintenanceReview>;
  readonly disruptionBudgets: Informer<DisruptionBudget>;
  readonly images: Informer<Image>;
  readonly operations: Informer<Operation>;
  readonly profiles: Informer<Profile>;
  readonly replicators: Informer<Replicator>;
  readonly transfers: Informer<Transfer>;
  readonly restrictions: Informer<Restriction>;
  readonly snapshots: Informer<Snapshot>;
  readonly storagePools: Informer<StoragePool>;
  readonly storageVolumes: Informer<StorageVolume>;
  readonly networks: Informer<Network>;
  readonly networkZones: Informer<NetworkZone>;
  readonly networkPorts: Informer<NetworkPort>;
  readonly acls: Informer<NetworkACL>;
  readonly addressSets: Informer<NetworkAddressSet>;
  readonly forwards: Informer<NetworkForward>;
  readonly namespaces: Informer<Namespace>;
}

export function createControllerInformers(options: InformerOptions): ControllerInformers {
  return {
    clusters: createInformer(clusters, options),
    members: createInformer(members, options),
    backupRestores: createInformer(backupRestores, options),
    cephClusters: createInformer(cephClusters, options),
    cephDisks: createInformer(cephDisks, options),
    fenceDevices: createInformer(fenceDevices, options),
    links: createInformer(clusterLinks, options),
    clusterGroups: createInformer(clusterGroups, options),
    placementGroups: createInformer(placementGroups, options),
    instances: createInformer(instances, options),
    instanceSets: createInformer(instanceSets, options),
    maintenanceReviews: createInformer(maintenanceReviews, options),
    disruptionBudgets: createInformer(disruptionBudgets, options),
    images: createInformer(images, options),
    operations: createInformer(operations, options),
    profiles: createInformer(profiles, options),
    replicators: createInformer(replicators, options),
    transfers: createInformer(transfers, options),
    restrictions: createInformer(restrictions, options),
    snapshots: createInformer(snapshots, options),
    storagePools: createInformer(storagePools, options),
    storageVolumes: createInformer(storageVolumes, options),
    networks: createInformer(networks, options),
    networkZones: createInformer(networkZones, options),
    networkPorts: createInformer(networkPorts, options),
    acls: createInformer(networkACLs, options),
    addressSets: createInformer(networkAddressSets, options),
    forwards: createInformer(networkForwards, options),
    namespaces: createInformer(namespaces, options),
  };
}
