import { namespaces } from '../api/builtin.ts';
import * as kinds from '../api/generated/resources.ts';
import { createInformer, type InformerOptions } from '../runtime/create-informer.ts';

/** The controllers' caches, which other readers of the same kinds may share. */
export type ControllerInformers = Readonly<ReturnType<typeof createControllerInformers>>;

export function createControllerInformers(options: InformerOptions) {
  return {
    clusters: createInformer(kinds.clusters, options),
    members: createInformer(kinds.members, options),
    backupRestores: createInformer(kinds.backupRestores, options),
    cephClusters: createInformer(kinds.cephClusters, options),
    cephDisks: createInformer(kinds.cephDisks, options),
    fenceDevices: createInformer(kinds.fenceDevices, options),
    links: createInformer(kinds.clusterLinks, options),
    clusterGroups: createInformer(kinds.clusterGroups, options),
    placementGroups: createInformer(kinds.placementGroups, options),
    instances: createInformer(kinds.instances, options),
    instanceSets: createInformer(kinds.instanceSets, options),
    maintenanceReviews: createInformer(kinds.maintenanceReviews, options),
    disruptionBudgets: createInformer(kinds.disruptionBudgets, options),
    images: createInformer(kinds.images, options),
    operations: createInformer(kinds.operations, options),
    profiles: createInformer(kinds.profiles, options),
    replicators: createInformer(kinds.replicators, options),
    transfers: createInformer(kinds.transfers, options),
    restrictions: createInformer(kinds.restrictions, options),
    snapshots: createInformer(kinds.snapshots, options),
    storagePools: createInformer(kinds.storagePools, options),
    storageVolumes: createInformer(kinds.storageVolumes, options),
    networks: createInformer(kinds.networks, options),
    networkZones: createInformer(kinds.networkZones, options),
    networkPorts: createInformer(kinds.networkPorts, options),
    acls: createInformer(kinds.networkACLs, options),
    addressSets: createInformer(kinds.networkAddressSets, options),
    forwards: createInformer(kinds.networkForwards, options),
    namespaces: createInformer(namespaces, options),
  };
}
