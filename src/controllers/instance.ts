import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Network } from '../api/generated/network.ts';
import { instances as resource } from '../api/generated/resources.ts';
import { straysOf } from '../api/healing/strays.ts';
import { findHostAccess } from '../api/instance/host-access.ts';
import { findRootDisk } from '../api/instance/root-disk.ts';
import { isRenamedFrom } from '../api/placement/is-renamed-from.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { clusterName } from '../api/names.ts';
import { formatKey, keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { nowLowerBound, type Clock } from '../base/clock.ts';
import { isBeingCreated } from '../reconcilers/created-on-members.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import {
  deletionStatusStep,
  findStatusDeferralMs,
  type DeletionDeps,
} from '../reconcilers/instance/deletion.ts';
import { networksOf, poolsOf } from '../reconcilers/instance/devices.ts';
import { instanceFinalizerStep, type FinalizerDeps } from '../reconcilers/instance/finalizer.ts';
import { findDesiredMember } from '../reconcilers/instance/desired-member.ts';
import { moveStep, retryMoveStep } from '../reconcilers/instance/move.ts';
import { placeRenameTargetStep, type RenameTargetDeps } from '../reconcilers/instance/rename.ts';
import { summarizeUnknown } from '../reconcilers/instance/unknown.ts';
import { unpinFromRemovedMemberStep } from '../reconcilers/instance/unpin.ts';
import {
  summarizeUnplaced,
  instancePlacementStep,
  type PlacementDeps,
} from '../reconcilers/instance/placement.ts';
import { findPoolChange } from '../reconcilers/instance/pool-change.ts';
import {
  findReferenceProblem,
  resolveReferencesStep,
  type ReferenceLookup,
  type ResolveReferencesDeps,
} from '../reconcilers/instance/resolved.ts';
import { withMoveProgress } from '../reconcilers/move/describe.ts';
import type { MoveDeps } from '../reconcilers/move/move-deps.ts';
import type { Informer } from '../runtime/informer.ts';
import { debouncedKeys, type KeyStream } from '../runtime/key-stream.ts';
import {
  affectsDependents,
  createChangePredicate,
  hasSpecChanged,
  oldAndNewObjects,
} from '../runtime/what-changed.ts';
import type { Draft } from '../reconcilers/draft.ts';
import { keepExpiredStep } from '../reconcilers/keep-expired-step.ts';
import { instanceAclsStep, type InstanceAclDeps } from '../reconcilers/policy/instance-acls.ts';
import type { Step } from '../reconcilers/step.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { readIsDeclared } from './read-is-declared.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { listAclsOfNics } from './views/acl-view.ts';
import { listVolumesCopiedOnMove } from './views/carried-volumes.ts';
import { enqueueOnCapacityChange } from './views/enqueue-on-capacity-change.ts';
import { findSharedPool, listSharedVolumes } from './views/shared-storage.ts';
import {
  isInSameNamespace,
  enqueueOnMemberAvailability,
  enqueueOnChange,
  enqueueWhenUnblocked,
  debounceMs,
} from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { expandInstance } from '../api/instance/expand-instance.ts';
import { formatHeldAddress } from '../api/instance/is-address-refused.ts';

export type InstanceDeps = DeletionDeps &
  FinalizerDeps &
  InstanceAclDeps &
  MoveDeps &
  PlacementDeps &
  ResolveReferencesDeps &
  RenameTargetDeps;

export function createInstanceController(
  clusterView: ClusterView,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { informers, assumed } = clusterView;
  const { instances, images, profiles, storagePools, networks, placementGroups } = informers;
  const { clusters, clusterGroups, snapshots, storageVolumes } = informers;
  const { clock } = tools;
  const keepExpired: Step<Draft<Instance>, unknown> = {
    run(draft, _deps, signal) {
      const isDeclared = (until: AbortSignal) => readIsDeclared(tools.clusterApi, resource, draft, until);
      return keepExpiredStep.run(draft, { nowMs: () => nowLowerBound(clock), isDeclared }, signal);
    },
  };
  return createController<Instance, InstanceDeps>(
    {
      resource,
      informer: instances,
      isWrittenInBulk: true,
      metadataSteps: [instanceFinalizerStep, unpinFromRemovedMemberStep],
      statusSteps: [
        keepExpired,
        instanceAclsStep,
        moveStep,
        resolveReferencesStep,
        placeRenameTargetStep,
        withMoveProgress(instancePlacementStep),
        retryMoveStep,
      ],
      deletionSteps: [deletionStatusStep],
      putOffStatusMs: ({ metadata }) => findStatusDeferralMs(metadata, clock.now()),
      depsFor: (stored) => buildInstanceDeps(stored, clusterView, clock),
      summarize: (stored, draft, unsettled) =>
        summarizeUnplaced(stored, draft, unsettled) ??
        summarizeUnknown(stored, (name) => informers.members.get(name)),
      undo: assumed.forget,
      alsoOn: [
        enqueueOnMemberAvailability(
          informers,
          instances,
          clock,
          (instance, { key }) => mayGoOn(instance) || isBoundTo(instance, key),
        ),
        enqueueOnChange(informers.members, instances, clock, {
          when: (change) => change.after?.spec.evacuated === true && hasSpecChanged(change),
          concerns: ({ status }, { key }) => status?.move?.live === true && status.member === key,
        }),
        enqueueOnChange(informers.members, instances, clock, {
          when: ({ before, after }) => straysOf(after ?? {}).length < straysOf(before ?? {}).length,
          concerns: (instance) => findDesiredMember(instance) !== undefined,
        }),
        enqueueOnChange(images, instances, clock, {
          when: affectsDependents,
          // A placed instance is not affected by the image's spread to more members.
          concerns: (instance, change) =>
            (isUnsettled(instance) || hasSpecChanged(change)) &&
            change.key === keyInNamespaceOf(instance, instance.spec.image ?? ''),
        }),
        enqueueOnChange(profiles, instances, clock, { when: hasSpecChanged, concerns: isInSameNamespace }),
        enqueueOnChange(informers.acls, instances, clock, {
          when: hasSpecChanged,
          concerns: (instance, change) =>
            isInSameNamespace(instance, change) &&
            oldAndNewObjects(change).some((acl) =>
              listAclsOfNics(clusterView, instance, [acl]).flat().includes(change.key),
            ),
        }),
        enqueueOnChange(networks, instances, clock, {
          when: createChangePredicate(({ spec }: Network) => spec.acls),
          concerns: (instance, { key }) =>
            networksOf(clusterView.references.devicesOf(instance)).includes(key),
        }),
        enqueueWhenUnblocked(storagePools, instances, clock, { when: affectsDependents, waits: mayGoOn }),
        enqueueWhenUnblocked(networks, instances, clock, { when: affectsDependents, waits: mayGoOn }),
        enqueueWhenUnblocked(storageVolumes, instances, clock, {
          when: affectsDependents,
          waits: (instance) => mayGoOn(instance) || instance.status?.move?.volumes !== undefined,
        }),
        enqueueWhenUnblocked(placementGroups, instances, clock, { when: hasSpecChanged, waits: mayGoOn }),
        enqueueWhenUnblocked(informers.restrictions, instances, clock, {
          when: hasSpecChanged,
          waits: mayGoOn,
        }),
        enqueueWhenUnblocked(clusterGroups, instances, clock, { when: affectsDependents, waits: mayGoOn }),
        // Running instances need no requeue: their members check the cluster's grants themselves.
        enqueueWhenUnblocked(clusters, instances, clock, { when: hasSpecChanged, waits: mayGoOn }),
        enqueueWhenUnblocked(snapshots, instances, clock, {
          when: ({ before, after }) => before?.status?.member !== after?.status?.member,
          waits: mayGoOn,
        }),
        onFreedAddress(clusterView, clock),
        enqueueOnCapacityChange(clusterView, clock),
      ],
    },
    tools,
  );
}

/** Keys of the instances whose address was taken, whenever an instance with a NIC changes, loses an address or is deleted. */
function onFreedAddress({ informers, indexes, references }: ClusterView, clock: Clock): KeyStream {
  return debouncedKeys(
    informers.instances,
    ({ before, after }) =>
      before !== undefined &&
      (before.metadata.generation === after?.metadata.generation
        ? hasLostAddress(before, after)
        : networksOf(references.devicesOf(before)).length > 0 ||
          before.status?.assignedAddresses !== undefined),
    () => indexes.addressRefused.list().map(keyOf),
    { quietMs: debounceMs, clock },
  );
}

function hasLostAddress(before: Instance, after: Instance | undefined): boolean {
  const kept = new Set(after?.status?.assignedAddresses?.map(({ address }) => address));
  return before.status?.assignedAddresses?.some(({ address }) => !kept.has(address)) === true;
}

export function buildInstanceDeps(instance: Instance, clusterView: ClusterView, clock: Clock): InstanceDeps {
  const { informers, assumed, references } = clusterView;
  const { name: ownName, namespace } = instance.metadata;
  // Compares fields, because this runs for thousands of instances and building their keys would be most of the work.
  const isRival = (other: Instance): boolean =>
    (other.metadata.name !== ownName || other.metadata.namespace !== namespace) &&
    !isRenamedFrom(instance, other);
  const referred: ResolveReferencesDeps = {
    images: lookup(informers.images, namespace),
    profiles: lookup(informers.profiles, namespace),
    placementGroups: lookup(informers.placementGroups, namespace),
    snapshots: lookup(informers.snapshots, namespace),
    pools: lookup(informers.storagePools),
    networks: lookup(informers.networks),
    acls: lookup(informers.acls, namespace),
    volumes: lookup(informers.storageVolumes, namespace),
    members: lookup(informers.members),
    clusterGroups: lookup(informers.clusterGroups),
    hostAccess: findHostAccess(informers.clusters.get(clusterName), instance.metadata),
    claimantsOf: (reservation) => references.instancesWithAddress(reservation).filter(isRival),
    assigneesOf: ({ network, address }) =>
      clusterView.indexes.instancesByAssignedAddress.of(formatHeldAddress(network, address)).filter(isRival),
    isDefaultOfAnother: (reservation) => references.instancesWithDefaultHwaddr(reservation).some(isRival),
  };
  return {
    ...referred,
    listAcls: (one) => listAclsOfNics(clusterView, one),
    isResolvable: (one) => findReferenceProblem(one, referred) === undefined,
    movesLive(one) {
      const expansion = expandInstance(one, referred.profiles.get);
      return expansion.kind === 'expanded' && expansion.instance.migration?.stateful === true;
    },
    awaitsNetwork: (one, member) =>
      networksOf(references.devicesOf(one))
        .flatMap((network) => informers.networks.get(network)?.status?.members ?? [])
        .some(({ name, state }) => name === member && state === 'Pending'),
    listCarried: (one) => listVolumesCopiedOnMove(one, clusterView),
    listShared: (one) => listSharedVolumes(informers, one, references.devicesOf(one)),
    findNewPool(one) {
      const pool = findRootDisk(references.devicesOf(one))?.pool;
      return findPoolChange(one, pool, findSharedPool(informers, pool) !== undefined);
    },
    getVolume: (name) => informers.storageVolumes.get(keyInNamespaceOf(instance, name)),
    getMember: (name) => informers.members.get(name),
    getInstance: (name) => informers.instances.get(keyInNamespaceOf(instance, name)),
    nowMs: () => clock.now(),
    hasMember: (name) => informers.members.get(name) !== undefined,
    memberOfSnapshot: (name) => informers.snapshots.get(keyInNamespaceOf(instance, name))?.status?.member,
    findPlace: clusterView.findPlace,
    findUnfinished: (one) => findUnfinished(one, clusterView, clock.now()),
    findStray: (one) => clusterView.ledger.findStray(one),
    listUnreported: () => clusterView.ledger.listUnreported(),
    assume: assumed.assume,
  };
}

function findUnfinished(
  instance: Instance,
  { informers, listOnlineMembers, references }: ClusterView,
  nowMs: number,
): string | undefined {
  const devices = references.devicesOf(instance);
  const used = [
    ...networksOf(devices).map((name) => [`network ${name}`, informers.networks.get(name)] as const),
    ...poolsOf(devices).map((name) => [`pool ${name}`, informers.storagePools.get(name)] as const),
  ];
  return used.find(
    ([, object]) => object !== undefined && isBeingCreated(object, listOnlineMembers, nowMs),
  )?.[0];
}

function lookup<T extends KubernetesObject>(informer: Informer<T>, namespace?: string): ReferenceLookup<T> {
  return {
    get: (name) => informer.get(formatKey(namespace === undefined ? { name } : { namespace, name })),
    listNames: () =>
      informer
        .list()
        .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
        .map(({ metadata }) => metadata.name),
  };
}

/** Whether the instance is on this member, is moving to it, or names it in its spec. */
function isBoundTo({ spec, status }: Instance, member: string): boolean {
  return status?.member === member || status?.move?.to === member || spec.placement?.member === member;
}

/** Whether the instance waits for a change to another object. */
function isUnsettled({ metadata, spec, status }: Instance): boolean {
  if ((spec.placement?.member ?? status?.member) !== status?.member) return true;
  if (findDesiredMember({ spec, status }) !== undefined) return true;
  return status?.member === undefined || isDeleting(metadata) || isUnresolved(status);
}

/**
 * Whether a change to another object may unblock the instance. A missing image or profile is always the first problem that is
 * found, so an object of another kind cannot unblock such an instance.
 */
function mayGoOn(instance: Instance): boolean {
  const { metadata, status } = instance;
  const reason = findCondition(status, 'Resolved')?.reason;
  const isStuck =
    status?.member === undefined && (reason === 'ImageNotFound' || reason === 'ProfileNotFound');
  return isUnsettled(instance) && (!isStuck || isDeleting(metadata));
}

function isUnresolved({ conditions = [] }: NonNullable<Instance['status']> = {}): boolean {
  return conditions.some(({ type, status }) => type === 'Resolved' && status !== 'True');
}
