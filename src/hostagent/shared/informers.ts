import { namespaces } from '../../api/builtin.ts';
import {
  cephClusters,
  cephDisks,
  clusters,
  imageRemotes,
  images,
  instances,
  members,
  networkACLs,
  networkAddressSets,
  networkForwards,
  networkPorts,
  networks,
  networkZones,
  profiles,
  restrictions,
  snapshots,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { InformerOptions } from '../../runtime/create-informer.ts';
import type { Informer } from '../../runtime/informer.ts';

/** Creates a new informer on each call. The agent starts it. */
export type InformerFactory = <T extends KubernetesObject>(
  resource: Resource<T>,
  scope?: NonNullable<InformerOptions['scope']>,
) => Informer<T>;

export type AgentInformers = ReturnType<typeof createInformers>;

export function createInformers(createInformer: InformerFactory, memberName: string) {
  return {
    instances: createInformer(instances, { fieldSelector: `status.member=${memberName}` }),
    arriving: createInformer(instances, { fieldSelector: `status.move.to=${memberName}` }),
    leaving: createInformer(instances, { fieldSelector: `status.move.from=${memberName}` }),
    standbys: createInformer(instances, { fieldSelector: `status.standby.member=${memberName}` }),
    images: createInformer(images),
    remotes: createInformer(imageRemotes),
    profiles: createInformer(profiles),
    restrictions: createInformer(restrictions),
    pools: createInformer(storagePools),
    snapshots: createInformer(snapshots, { fieldSelector: `status.member=${memberName}` }),
    volumes: createInformer(storageVolumes, { fieldSelector: `status.member=${memberName}` }),
    arrivingVolumes: createInformer(storageVolumes, { fieldSelector: `status.move.to=${memberName}` }),
    clusterVolumes: createInformer(storageVolumes, { fieldSelector: 'status.scope=Cluster' }),
    trash: createInformer(trashItems),
    cephClusters: createInformer(cephClusters),
    cephDisks: createInformer(cephDisks),
    networks: createInformer(networks),
    ports: createInformer(networkPorts),
    zones: createInformer(networkZones),
    acls: createInformer(networkACLs),
    addressSets: createInformer(networkAddressSets),
    forwards: createInformer(networkForwards),
    namespaces: createInformer(namespaces),
    clusters: createInformer(clusters),
    members: createInformer(members, { fieldSelector: `metadata.name=${memberName}` }),
  };
}
