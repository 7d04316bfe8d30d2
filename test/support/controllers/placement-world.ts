import type { Cluster, ClusterPlacement } from '../../../src/api/generated/cluster.ts';
import type { Image } from '../../../src/api/generated/image.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import type { PlacementGroup } from '../../../src/api/generated/placement-group.ts';
import type { Profile } from '../../../src/api/generated/profile.ts';
import type { Restriction } from '../../../src/api/generated/restriction.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { compilePlacementExpression } from '../../../src/apiserver/cel/placement-expression.ts';
import type { ControllerInformers } from '../../../src/controllers/informers.ts';
import { createPlacementAccounting } from '../../../src/controllers/views/bookkeeping.ts';
import { createPlacementFinder } from '../../../src/controllers/views/place-finder.ts';
import { createReferences } from '../../../src/controllers/views/references.ts';
import { buildMember, buildNetwork, buildPool, buildProfile, type Differences } from '../build-objects.ts';
import { InformerCache } from './informer-cache.ts';

export const gibibyte = 1024 ** 3;

/** Online, with 4 CPUs and 8.75 GiB for instances. */
export function buildHost(name: string, { status, ...differences }: Differences<Member> = {}): Member {
  const usual = { ...buildMember(name).status, capacity: { cpus: 4, memoryBytes: 10 * gibibyte } };
  return buildMember(name, { ...differences, status: { ...usual, ...status } });
}

export function buildGroup(name: string, spec: PlacementGroup['spec']): PlacementGroup {
  return { apiVersion, kind: 'PlacementGroup', metadata: { name, namespace: 'default' }, spec };
}

/** The settings, a pool of 100 GiB and a network on each of the members, and the profile that names both. */
export function buildFurniture(members: readonly Member[], placement: ClusterPlacement) {
  const parts = members.map(({ metadata: { name } }) => ({ name, state: 'Created' as const }));
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'local' } },
    eth0: { type: 'nic', nic: { network: 'lan' } },
  } as const;
  return {
    cluster: {
      apiVersion,
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: { placement, hostAccess: [{ instances: ['*'], gpus: ['*'], usb: ['1050:*'] }] },
    },
    pool: buildPool('local', {
      status: { members: parts.map((part) => ({ ...part, totalBytes: 100 * gibibyte })) },
    }),
    network: buildNetwork('lan', { status: { members: parts, ipv4Address: '10.1.0.1/16' } }),
    profile: buildProfile('default', { spec: { devices } }),
  };
}

/** Placement as the controllers have it, over caches that the test fills by hand. */
export function createPlacementWorld(members: readonly Member[], placement: ClusterPlacement = {}) {
  const caches = {
    clusters: new InformerCache<Cluster>(),
    members: new InformerCache<Member>(),
    instances: new InformerCache<Instance>(),
    images: new InformerCache<Image>(),
    profiles: new InformerCache<Profile>(),
    placementGroups: new InformerCache<PlacementGroup>(),
    restrictions: new InformerCache<Restriction>(),
    storagePools: new InformerCache<StoragePool>(),
    storageVolumes: new InformerCache<StorageVolume>(),
    networks: new InformerCache<Network>(),
  };
  const { cluster, pool, network, profile } = buildFurniture(members, placement);
  for (const member of members) caches.members.put(member);
  caches.clusters.put(cluster);
  caches.storagePools.put(pool);
  caches.networks.put(network);
  caches.profiles.put(profile);
  const informers = caches as unknown as ControllerInformers; // the other kinds are not asked for
  const references = createReferences(informers);
  const books = createPlacementAccounting(informers, references);
  return {
    ...caches,
    ...books,
    findPlace: createPlacementFinder({ ...books, informers, references }, compilePlacementExpression),
  };
}
