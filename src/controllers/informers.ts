import { namespaces } from '../api/builtin.ts';
import * as kinds from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { createInformer, type InformerOptions } from '../runtime/create-informer.ts';
import type { Informer } from '../runtime/informer.ts';

/** The controllers' caches, which other readers of the same kinds may share. */
export type ControllerInformers = Readonly<ReturnType<typeof buildControllerInformers>>;

export function createControllerInformers(options: InformerOptions): ControllerInformers {
  return buildControllerInformers((resource) => createInformer(resource, options));
}

export function buildControllerInformers(
  open: <T extends KubernetesObject>(resource: Resource<T>) => Informer<T>,
) {
  return {
    clusters: open(kinds.clusters),
    members: open(kinds.members),
    backupRestores: open(kinds.backupRestores),
    backupSchedules: open(kinds.backupSchedules),
    cephClusters: open(kinds.cephClusters),
    cephDisks: open(kinds.cephDisks),
    fenceDevices: open(kinds.fenceDevices),
    links: open(kinds.clusterLinks),
    clusterGroups: open(kinds.clusterGroups),
    placementGroups: open(kinds.placementGroups),
    instances: open(kinds.instances),
    instanceSets: open(kinds.instanceSets),
    maintenanceReviews: open(kinds.maintenanceReviews),
    disruptionBudgets: open(kinds.disruptionBudgets),
    images: open(kinds.images),
    identities: open(kinds.identities),
    imageRemotes: open(kinds.imageRemotes),
    operations: open(kinds.operations),
    profiles: open(kinds.profiles),
    replicators: open(kinds.replicators),
    transfers: open(kinds.transfers),
    restrictions: open(kinds.restrictions),
    snapshots: open(kinds.snapshots),
    storagePools: open(kinds.storagePools),
    storageVolumes: open(kinds.storageVolumes),
    trashItems: open(kinds.trashItems),
    networks: open(kinds.networks),
    networkZones: open(kinds.networkZones),
    networkPorts: open(kinds.networkPorts),
    acls: open(kinds.networkACLs),
    addressSets: open(kinds.networkAddressSets),
    forwards: open(kinds.networkForwards),
    namespaces: open(namespaces),
  };
}
