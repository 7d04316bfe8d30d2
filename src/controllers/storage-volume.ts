import { crc32 } from 'node:zlib';
import { isInGroups } from '../api/access/restriction.ts';
import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { storageVolumes as resource } from '../api/generated/resources.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { isWrittenOff } from '../api/healing/outage.ts';
import { isCreatedOn } from '../api/is-created-on.ts';
import { clusterName } from '../api/names.ts';
import { cannotMoveReason, isOnOrBoundFor } from '../api/placement/move.ts';
import { formatKey, keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { inUse, protection, type InUseDeps } from '../reconcilers/in-use.ts';
import type { MaintenanceDeps } from '../reconcilers/maintenance/plan.ts';
import { planStranded } from '../reconcilers/maintenance/stranded.ts';
import { unavailability } from '../reconcilers/member/availability.ts';
import { following, type FollowingDeps } from '../reconcilers/storagevolume/following.ts';
import { isLost, lost } from '../reconcilers/storagevolume/lost.ts';
import { held, placement, type VolumeDeps } from '../reconcilers/storagevolume/placement.ts';
import { rescued } from '../reconcilers/storagevolume/rescued.ts';
import { scope } from '../reconcilers/storagevolume/scope.ts';
import { sharing, type SharingDeps } from '../reconcilers/storagevolume/sharing.ts';
import { relatedKeys, periodicKeys } from '../runtime/key-stream.ts';
import { affectsDependents, isOtherSpec } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { listSameNamedVolumes } from './views/carried-volumes.ts';
import { viewMaintenance } from './views/maintenance-view.ts';
import { findAllowedGroups } from './views/place-finder.ts';
import { findSharedPool } from './views/shared-storage.ts';
import { isInSameNamespace, onAvailability, onChange, onReference, onUnblocked } from './views/wakers.ts';
import type { World } from './views/world.ts';
import type { MovingDeps } from '../reconcilers/storagevolume/moving.ts';

type StorageVolumeDeps = FollowingDeps & InUseDeps & MovingDeps & SharingDeps & VolumeDeps;

const strandedRecheckMs = 5_000;

export function createStorageVolumeController(world: World, tools: ControllerTools): Controller {
  const { informers, references, hasMember } = world;
  const { instances, profiles, snapshots, storageVolumes } = informers;
  const { clock } = tools;
  const maintenance = viewMaintenance(world, clock);
  const listStrandedKeys = (): readonly string[] =>
    informers.members
      .list()
      .filter(({ spec }) => spec.evacuated === true)
      .flatMap(({ metadata }) => maintenance.listStranded(metadata.name))
      .map(({ volume }) => keyOf(volume));
  const depsFor = ({ metadata, spec }: StorageVolume): StorageVolumeDeps => ({
    hasMember,
    getMember: (name) => informers.members.get(name),
    featureLevel: informers.clusters.get(clusterName)?.status?.featureLevel,
    pool: informers.storagePools.get(spec.pool),
    sharedPool: findSharedPool(informers, spec.pool),
    findNamesake: (member) =>
      listSameNamedVolumes({ metadata, spec }, informers).find((other) => isOnOrBoundFor(other, member))
        ?.metadata.name,
    findRefuge: () => findRefuge(world, maintenance, formatKey(metadata)),
    memberOfSnapshot: (name) =>
      snapshots.get(formatKey({ namespace: metadata.namespace ?? 'default', name }))?.status?.member,
    findAnyMember: () => findAnyMember(informers, { metadata, spec }),
    listInstances: () => references.instancesOf(resource, metadata),
    getInstance: (name) => instances.get(formatKey({ ...metadata, name })),
    nowMs: () => clock.now(),
    listUsers: () => references.listUsingInstances(resource, metadata),
    listHolders: () => [],
  });
  return createController<StorageVolume, StorageVolumeDeps>(
    {
      resource,
      informer: storageVolumes,
      metadataSteps: [protection, held],
      statusSteps: [scope, following, rescued, sharing, inUse, placement, lost],
      deletionSteps: [following, rescued, sharing, inUse],
      depsFor,
      isReadyOfMember: (draft) => draft.status.member !== undefined && !isLost(draft, depsFor(draft)),
      summarize: (_stored, _draft, unsettled) => unsettled,
      alsoOn: [
        onAvailability(
          informers,
          storageVolumes,
          clock,
          ({ spec, status }, { key }) =>
            status?.member === undefined || [status.member, spec.member].includes(key),
        ),
        // A change to another volume may have freed the name that a waiting volume needs.
        onUnblocked(storageVolumes, storageVolumes, clock, {
          when: (change) =>
            change.before !== undefined &&
            (isOtherSpec(change) || change.before.status?.member !== change.after?.status?.member),
          waits: (volume) =>
            volume.status?.member === undefined || cannotMove(volume) || isEvacuated(world, volume),
        }),
        // Stranded volumes are polled, because their target depends on everything that affects the placement of their
        // instances.
        periodicKeys(listStrandedKeys, strandedRecheckMs, clock),
        relatedKeys(instances, ({ before, after }) => [before, after].flatMap(listCarriedKeys)),
        onChange(informers.members, storageVolumes, clock, {
          when: ({ before, after }) => isWrittenOff(after) && !isWrittenOff(before),
          concerns: ({ status }, { key }) => status?.member === key,
        }),
        onChange(informers.storagePools, storageVolumes, clock, {
          when: ({ before, after }) => before?.status?.keeper !== after?.status?.keeper,
          concerns: ({ spec }, { key }) => spec.pool === key,
        }),
        onUnblocked(informers.storagePools, storageVolumes, clock, {
          when: affectsDependents,
          waits: (volume) => isArriving(volume) || cannotMove(volume),
        }),
        onUnblocked(informers.clusters, storageVolumes, clock, {
          when: ({ before, after }) => before?.status?.featureLevel !== after?.status?.featureLevel,
          waits: cannotMove,
        }),
        onUnblocked(informers.restrictions, storageVolumes, clock, { when: isOtherSpec, waits: isArriving }),
        onUnblocked(informers.members, storageVolumes, clock, { when: isOtherSpec, waits: isArriving }),
        onReference(world, resource, clock),
        onChange(profiles, storageVolumes, clock, { when: isOtherSpec, concerns: isInSameNamespace }),
        onChange(snapshots, storageVolumes, clock, {
          when: ({ before, after }) => before?.status?.member !== after?.status?.member,
          concerns: ({ spec, status }) => spec.from !== undefined && status?.member === undefined,
        }),
      ],
    },
    tools,
  );
}

function isEvacuated({ informers }: World, volume: StorageVolume | undefined): boolean {
  return informers.members.get(volume?.status?.member ?? '')?.spec.evacuated === true;
}

function findRefuge(world: World, maintenance: MaintenanceDeps, key: string): string | undefined {
  const volume = world.informers.storageVolumes.get(key);
  const member = world.informers.members.get(volume?.status?.member ?? '');
  if (member?.spec.evacuated !== true) return undefined;
  const stranded = maintenance.listStranded(member.metadata.name).find((one) => keyOf(one.volume) === key);
  return stranded && planStranded(stranded, member, maintenance).to;
}

function findAnyMember(
  informers: World['informers'],
  { metadata, spec }: Pick<StorageVolume, 'metadata' | 'spec'>,
): string | undefined {
  const pool = informers.storagePools.get(spec.pool);
  const groups = findAllowedGroups(informers, { metadata });
  const names = informers.members
    .list()
    .filter((member) => isInGroups(member, groups))
    .filter((member) => unavailability(member) === undefined && isCreatedOn(pool, member.metadata.name))
    .map((member) => member.metadata.name);
  const former = findFormerMember(informers, { metadata, spec });
  return (
    names.find((name) => name === former) ?? names.toSorted()[crc32(metadata.namespace ?? '') % names.length]
  );
}

/** The member of the original, if a Transfer gives a volume a new name in its namespace. */
function findFormerMember(
  { storageVolumes, transfers }: World['informers'],
  { metadata: { namespace = 'default' }, spec: { from } }: Pick<StorageVolume, 'metadata' | 'spec'>,
): string | undefined {
  const transfer = transfers.get(formatKey({ namespace, name: from?.name ?? '' }))?.spec;
  if (transfer?.targetNamespace !== namespace || transfer.of.kind !== 'StorageVolume') return undefined;
  return storageVolumes.get(formatKey({ namespace, name: transfer.of.name }))?.status?.member;
}

/** Whether the volume comes from a Transfer and has no member yet. */
function isArriving({ spec, status }: StorageVolume): boolean {
  return spec.from?.kind === 'Transfer' && status?.member === undefined;
}

function cannotMove({ status }: StorageVolume): boolean {
  return findCondition(status, 'Placed')?.reason === cannotMoveReason;
}

function listCarriedKeys(instance: Instance | undefined): readonly string[] {
  return instance?.status?.move?.volumes?.map(({ name }) => keyInNamespaceOf(instance, name)) ?? [];
}
