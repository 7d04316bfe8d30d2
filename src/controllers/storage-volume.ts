import { crc32 } from 'node:zlib';
import { isMemberInGroups } from '../api/access/restriction.ts';
import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { storageVolumes as resource } from '../api/generated/resources.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { mayTakeOverSharedDisks } from '../api/healing/outage.ts';
import { isCreatedOnMember } from '../api/is-created-on-member.ts';
import { cannotMoveReason, isVolumeOnOrMovingTo } from '../api/placement/move.ts';
import { formatKey, keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import type { MaintenanceDeps } from '../reconcilers/maintenance/plan.ts';
import { planStrandedVolumeMove } from '../reconcilers/maintenance/stranded.ts';
import { findUnschedulableReason } from '../reconcilers/member/availability.ts';
import {
  followMovedInstanceStep,
  type FollowMovedInstanceDeps,
} from '../reconcilers/storagevolume/following.ts';
import { isOnRemovedMember, reportLostVolumeStep } from '../reconcilers/storagevolume/lost.ts';
import {
  volumeFinalizerStep,
  volumePlacementStep,
  type VolumeDeps,
} from '../reconcilers/storagevolume/placement.ts';
import { followHealedInstanceStep } from '../reconcilers/storagevolume/rescued.ts';
import { markWatchScopeStep } from '../reconcilers/storagevolume/scope.ts';
import {
  recordSeveralWritersStep,
  type SeveralWritersDeps,
} from '../reconcilers/storagevolume/several-writers.ts';
import { assignSharedVolumeStep, type AssignSharedVolumeDeps } from '../reconcilers/storagevolume/sharing.ts';
import { relatedKeys, periodicKeys } from '../runtime/key-stream.ts';
import { affectsDependents, hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { countWriters, listSameNamedVolumes } from './views/carried-volumes.ts';
import { gatherMaintenanceInputs } from './views/maintenance-view.ts';
import { findAllowedGroups } from './views/place-finder.ts';
import { findSharedPool } from './views/shared-storage.ts';
import {
  isInSameNamespace,
  enqueueOnMemberAvailability,
  enqueueOnOtherUserChange,
  enqueueOnChange,
  enqueueReferencedObjects,
  enqueueWhenUnblocked,
} from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import type { MovingDeps } from '../reconcilers/storagevolume/moving.ts';

type StorageVolumeDeps = FollowMovedInstanceDeps &
  InUseDeps &
  MovingDeps &
  SeveralWritersDeps &
  AssignSharedVolumeDeps &
  VolumeDeps;

const strandedRecheckMs = 5_000;

export function createStorageVolumeController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers, references, hasMember } = clusterView;
  const { instances, profiles, snapshots, storageVolumes } = informers;
  const { clock } = tools;
  const maintenance = gatherMaintenanceInputs(clusterView, clock);
  const listStrandedKeys = (): readonly string[] =>
    informers.members
      .list()
      .filter(({ spec }) => spec.evacuated === true)
      .flatMap(({ metadata }) => maintenance.listStranded(metadata.name))
      .map(({ volume }) => keyOf(volume));
  const depsFor = ({ metadata, spec }: StorageVolume): StorageVolumeDeps => ({
    hasMember,
    getMember: (name) => informers.members.get(name),
    pool: informers.storagePools.get(spec.pool),
    sharedPool: findSharedPool(informers, spec.pool),
    findNamesake: (member) =>
      listSameNamedVolumes({ metadata, spec }, informers).find((other) => isVolumeOnOrMovingTo(other, member))
        ?.metadata.name,
    findRefuge: () => findRefuge(clusterView, maintenance, formatKey(metadata)),
    memberOfSnapshot: (name) =>
      snapshots.get(formatKey({ namespace: metadata.namespace ?? 'default', name }))?.status?.member,
    findAnyMember: () => findAnyMember(informers, { metadata, spec }),
    listInstances: () => references.instancesOf(resource, metadata),
    countWriters: () => countWriters(clusterView, { metadata }),
    getInstance: (name) => instances.get(formatKey({ ...metadata, name })),
    nowMs: () => clock.now(),
    listUsers: () => references.listUsers(resource, metadata),
    listHolders: () => [],
  });
  return createController<StorageVolume, StorageVolumeDeps>(
    {
      resource,
      informer: storageVolumes,
      metadataSteps: [inUseProtectionStep, volumeFinalizerStep, recordSeveralWritersStep],
      statusSteps: [
        markWatchScopeStep,
        followMovedInstanceStep,
        followHealedInstanceStep,
        assignSharedVolumeStep,
        inUseStep,
        volumePlacementStep,
        reportLostVolumeStep,
      ],
      deletionSteps: [followMovedInstanceStep, followHealedInstanceStep, assignSharedVolumeStep, inUseStep],
      depsFor,
      isReadyOfMember: (draft) =>
        draft.status.member !== undefined && !isOnRemovedMember(draft, depsFor(draft)),
      summarize: (_stored, _draft, unsettled) => unsettled,
      alsoOn: [
        enqueueOnMemberAvailability(
          informers,
          storageVolumes,
          clock,
          ({ spec, status }, { key }) =>
            status?.member === undefined || [status.member, spec.member].includes(key),
        ),
        enqueueOnOtherUserChange(clusterView, resource, clock),
        // A change to another volume may have freed the name that a waiting volume needs.
        enqueueWhenUnblocked(storageVolumes, storageVolumes, clock, {
          when: (change) =>
            change.before !== undefined &&
            (hasSpecChanged(change) || change.before.status?.member !== change.after?.status?.member),
          waits: (volume) =>
            volume.status?.member === undefined || cannotMove(volume) || isEvacuated(clusterView, volume),
        }),
        // Stranded volumes are polled, because their target depends on everything that affects the placement of their
        // instances.
        periodicKeys(listStrandedKeys, strandedRecheckMs, clock),
        relatedKeys(instances, ({ before, after }) => [before, after].flatMap(listCarriedKeys)),
        enqueueOnChange(informers.members, storageVolumes, clock, {
          when: ({ before, after }) => mayTakeOverSharedDisks(after) && !mayTakeOverSharedDisks(before),
          concerns: ({ status }, { key }) => status?.member === key,
        }),
        enqueueOnChange(informers.storagePools, storageVolumes, clock, {
          when: ({ before, after }) => before?.status?.keeper !== after?.status?.keeper,
          concerns: ({ spec }, { key }) => spec.pool === key,
        }),
        enqueueWhenUnblocked(informers.storagePools, storageVolumes, clock, {
          when: affectsDependents,
          waits: (volume) => isArriving(volume) || cannotMove(volume),
        }),
        enqueueWhenUnblocked(informers.restrictions, storageVolumes, clock, {
          when: hasSpecChanged,
          waits: isArriving,
        }),
        enqueueWhenUnblocked(informers.members, storageVolumes, clock, {
          when: hasSpecChanged,
          waits: isArriving,
        }),
        enqueueReferencedObjects(clusterView, resource, clock),
        enqueueOnChange(profiles, storageVolumes, clock, {
          when: hasSpecChanged,
          concerns: isInSameNamespace,
        }),
        enqueueOnChange(snapshots, storageVolumes, clock, {
          when: ({ before, after }) => before?.status?.member !== after?.status?.member,
          concerns: ({ spec, status }) => spec.from !== undefined && status?.member === undefined,
        }),
      ],
    },
    tools,
  );
}

function isEvacuated({ informers }: ClusterView, volume: StorageVolume | undefined): boolean {
  return informers.members.get(volume?.status?.member ?? '')?.spec.evacuated === true;
}

function findRefuge(clusterView: ClusterView, maintenance: MaintenanceDeps, key: string): string | undefined {
  const volume = clusterView.informers.storageVolumes.get(key);
  const member = clusterView.informers.members.get(volume?.status?.member ?? '');
  if (member?.spec.evacuated !== true) return undefined;
  const stranded = maintenance.listStranded(member.metadata.name).find((one) => keyOf(one.volume) === key);
  return stranded && planStrandedVolumeMove(stranded, member, maintenance).to;
}

function findAnyMember(
  informers: ClusterView['informers'],
  { metadata, spec }: Pick<StorageVolume, 'metadata' | 'spec'>,
): string | undefined {
  const pool = informers.storagePools.get(spec.pool);
  const groups = findAllowedGroups(informers, { metadata });
  const names = informers.members
    .list()
    .filter((member) => isMemberInGroups(member, groups))
    .filter(
      (member) =>
        findUnschedulableReason(member) === undefined && isCreatedOnMember(pool, member.metadata.name),
    )
    .map((member) => member.metadata.name);
  const former = findFormerMember(informers, { metadata, spec });
  return (
    names.find((name) => name === former) ?? names.toSorted()[crc32(metadata.namespace ?? '') % names.length]
  );
}

/** The member of the original, if a Transfer gives a volume a new name in its namespace. */
function findFormerMember(
  { storageVolumes, transfers }: ClusterView['informers'],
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
