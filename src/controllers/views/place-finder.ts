import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes as volumeResource } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { findHostAccess } from '../../api/instance/host-access.ts';
import { clusterName, restrictionName } from '../../api/names.ts';
import { resourceDemandOf } from '../../api/placement/demand.ts';
import type { CompileExpression } from '../../api/placement/placement-program.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import { networksOf, poolsOf, volumesOf, type Devices } from '../../reconcilers/instance/devices.ts';
import {
  findUnmetRequirement,
  type MemberRequirements,
  type GetPerMemberStatus,
} from '../../reconcilers/placement/fitness.ts';
import { placeInstance, type FindPlacement } from '../../reconcilers/placement/place.ts';
import {
  compilePlacementExpressions,
  type PlacementExpressions,
} from '../../reconcilers/placement/program-rules.ts';
import { applyFilter, type FilteredHosts } from '../../reconcilers/placement/filter-hosts.ts';
import type { ControllerInformers } from '../informers.ts';
import type { PlacementAccounting } from './bookkeeping.ts';
import {
  plannedVolumeReservations,
  listVolumesCopiedOnMove,
  listSameNamedVolumes,
} from './carried-volumes.ts';
import type { References } from './references.ts';
import { findSharedPool, listSharedVolumes } from './shared-storage.ts';

interface Sources extends Pick<PlacementAccounting, 'assumed' | 'ledger'> {
  readonly informers: ControllerInformers;
  readonly references: References;
}

const maxRemembered = 256;

/** Gathers the inputs of `place` from the caches. */
export function createPlacementFinder(sources: Sources, compile: CompileExpression): FindPlacement {
  const { informers, ledger, references } = sources;
  const { clusters, networks, placementGroups, storagePools } = informers;
  const rememberParts = createMemory<ReturnType<GetPerMemberStatus>>();
  const rememberFit = createMemory<FilteredHosts>();
  const rememberProgram = createMemory<PlacementExpressions>();

  const partsOf: GetPerMemberStatus = (kind, name) => {
    const object = (kind === 'pool' ? storagePools : networks).get(name);
    return rememberParts(`${kind} ${name}`, [object], () => {
      const parts: readonly { name: string; state: string; totalBytes?: number | undefined }[] =
        object?.status?.members ?? [];
      return new Map(parts.filter(({ state }) => state === 'Created').map((part) => [part.name, part]));
    });
  };
  const findFit = (need: MemberRequirements): FilteredHosts =>
    rememberFit(JSON.stringify(need), [ledger.hosts, storagePools.list(), networks.list()], () =>
      applyFilter({ hosts: ledger.hosts, verdicts: [] }, ({ member }) =>
        findUnmetRequirement(member, need, partsOf),
      ),
    );

  return (instance, desired) => {
    const expanded = references.expand(instance);
    const cluster = clusters.get(clusterName);
    const settings = cluster?.spec?.placement ?? {};
    // Healing brings no volumes along unless they have standby copies, because nothing can be fetched from a failed member.
    const carried =
      desired.reason === 'new' || (desired.reason === 'healing' && desired.hasCopies !== true)
        ? []
        : listVolumesCopiedOnMove(instance, sources);
    const demand = resourceDemandOf(expanded);
    const isPoolShared = findSharedPool(informers, demand.pool) !== undefined;
    return placeInstance(instance, desired, {
      ledger,
      settings,
      partsOf,
      findFit,
      program: rememberProgram(clusterName, [cluster], () => compilePlacementExpressions(settings, compile)),
      need: findNeed(instance, expanded.devices, carried, sources),
      attachedVolumes: carried.map((volume) => ({
        volume,
        namesakes: listSameNamedVolumes(volume, informers),
      })),
      plannedVolumes: plannedVolumeReservations(desired.planned ?? [], sources),
      demand,
      isPoolShared,
      group: placementGroups.get(keyInNamespaceOf(instance, instance.spec.placement?.placementGroup ?? '')),
    });
  };
}

/** Returns the cluster groups to which the object's namespace is restricted, or undefined if it is not. */
export function findAllowedGroups(
  { restrictions }: ControllerInformers,
  object: Pick<Instance, 'metadata'>,
): readonly string[] | undefined {
  return restrictions.get(keyInNamespaceOf(object, restrictionName))?.spec.clusterGroups;
}

function findNeed(
  instance: Instance,
  devices: Devices,
  carried: readonly StorageVolume[],
  sources: Sources,
): MemberRequirements {
  const { architecture, image = '', placement } = instance.spec;
  const sharedPool = instance.status?.sharedPool;
  const madeFor = sources.informers.images.get(keyInNamespaceOf(instance, image))?.status?.architecture;
  return {
    isNamed: false,
    clusterGroup: placement?.clusterGroup,
    allowedGroups: findAllowedGroups(sources.informers, instance),
    architectures: [architecture, madeFor].filter((name) => name !== undefined),
    isMachine: instance.spec.type === 'virtual-machine',
    pools: [
      ...poolsOf(devices),
      ...[...carried, ...listSharedVolumes(sources.informers, instance, devices)].map(
        ({ spec }) => spec.pool,
      ),
      ...(sharedPool === undefined ? [] : [sharedPool]),
    ],
    networks: networksOf(devices),
    hardware: [...devices]
      .filter(([, { type, usb }]) => type === 'gpu' || usb?.required === true)
      .map(([name, { type, gpu, usb }]) => ({ ...gpu, ...usb, name, type })),
    grants: findHostAccess(sources.informers.clusters.get(clusterName), instance.metadata),
    volumes: volumesOf(devices)
      .filter((name) => !carried.some(({ metadata }) => metadata.name === name))
      .flatMap((name) => locateVolume(instance, name, sources)),
  };
}

/**
 * Returns the member to which a volume ties the instance. A volume that is not created yet goes to the member of its first
 * user, whose placement may not be in the cache yet.
 */
function locateVolume(
  instance: Instance,
  name: string,
  { informers, references, assumed }: Sources,
): MemberRequirements['volumes'] {
  const volume = informers.storageVolumes.get(keyInNamespaceOf(instance, name));
  if (volume === undefined) return [{ name, member: undefined }];
  if (poolHas(findSharedPool(informers, volume.spec.pool), 'multiMount')) return [];
  const others = references
    .instancesOf(volumeResource, volume.metadata)
    .filter((other) => keyOf(other) !== keyOf(instance));
  if (volume.status?.path !== undefined && findSharedPool(informers, volume.spec.pool) !== undefined) {
    // A shared volume follows its users, which only have to be on the same member.
    const other = others.find((one) => assumed.memberOf(one) !== undefined);
    return other === undefined
      ? []
      : [{ name, member: assumed.memberOf(other), sharedWith: other.metadata.name }];
  }
  // A copy is created on its snapshot's member, which the volume's controller determines.
  if (volume.status?.member !== undefined || volume.spec.from?.kind === 'Snapshot')
    return [{ name, member: volume.status?.member, sharedWith: others[0]?.metadata.name }];
  const member = volume.spec.member ?? others.map(assumed.memberOf).find((found) => found !== undefined);
  return member === undefined ? [] : [{ name, member }];
}

/** Memoizes a result for as long as its inputs are the identical objects: a cache replaces every object that changes. */
function createMemory<T>(): (key: string, inputs: readonly unknown[], compute: () => T) => T {
  const known = new Map<string, { readonly inputs: readonly unknown[]; readonly answer: T }>();
  return (key, inputs, compute) => {
    const found = known.get(key);
    if (found?.inputs.every((input, index) => input === inputs[index]) === true) return found.answer;
    if (known.size >= maxRemembered) known.clear();
    const answer = compute();
    known.set(key, { inputs, answer });
    return answer;
  };
}
