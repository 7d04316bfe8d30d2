import { isWitness } from '../api/cluster/witness.ts';
import { isTrue } from '../api/conditions.ts';
import { isKeptExpired } from '../api/declared/expired.ts';
import type { Image } from '../api/generated/image.ts';
import { images as resource } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { keyInNamespaceOf, formatKey, keyOf } from '../api/resource.ts';
import { nowLowerBound } from '../base/clock.ts';
import {
  pruneRemovedMembersStep,
  type PruneRemovedMembersDeps,
} from '../reconcilers/prune-removed-members-step.ts';
import { imageExpiryStep, hasExpired, type ExpiryDeps } from '../reconcilers/image/expiry.ts';
import { chooseImportMemberStep, type ImporterDeps } from '../reconcilers/image/importer.ts';
import { imageReadyStep } from '../reconcilers/image/ready.ts';
import { imageReplicasStep, type ReplicasDeps } from '../reconcilers/image/replicas.ts';
import { keepExpiredStep, type KeepExpiredDeps } from '../reconcilers/keep-expired-step.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { listKeysWhere, periodicKeys, relatedKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { listMembersPendingCleanup } from './views/list-members-pending-cleanup.ts';
import {
  isInSameNamespace,
  enqueueOnMemberAvailability,
  enqueueOnChange,
  enqueueReferencedObjects,
} from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { readIsDeclared } from './read-is-declared.ts';
import { restrictionName } from '../api/names.ts';
import { isMemberInGroups } from '../api/access/restriction.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { importingMemberOf } from '../api/image/image-source.ts';

type ImageDeps = PruneRemovedMembersDeps &
  ExpiryDeps &
  ImporterDeps &
  InUseDeps &
  KeepExpiredDeps &
  ReplicasDeps;

const expiryLookEveryMs = 60_000;

export function createImageController(
  clusterView: ClusterView,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { informers, references, listOnlineMembers } = clusterView;
  const { images, clusters, snapshots, storageVolumes } = informers;
  const { clock, clusterApi } = tools;
  const cacheExpiryDays = (): number => clusterView.settings().imagesCacheExpiryDays;
  const isExpired = (image: Image): boolean =>
    !isKeptExpired(image) && hasExpired(image, nowLowerBound(clock), cacheExpiryDays());
  const listAwaiting = (image: Image): readonly (Snapshot | StorageVolume)[] => [
    ...storageVolumes.list().filter((volume) => findAwaited(volume) === keyOf(image)),
    ...snapshots.list().filter((snapshot) => findAwaitedBySnapshot(snapshot) === keyOf(image)),
  ];
  const depsFor = (image: Image): ImageDeps => ({
    listOnlineMembers,
    isMemberAllowed(name) {
      const restriction = informers.restrictions.get(keyInNamespaceOf(image, restrictionName));
      return isMemberInGroups(informers.members.get(name), restriction?.spec.clusterGroups);
    },
    memberOfSnapshot(name) {
      const { namespace = 'default' } = image.metadata;
      const { member, takenAt } = snapshots.get(formatKey({ namespace, name }))?.status ?? {};
      return takenAt === undefined ? undefined : member;
    },
    nowMs: () => nowLowerBound(clock),
    cacheExpiryDays,
    isAwaited: () => listAwaiting(image).length > 0,
    isNeeded: (draft) => isTrue(draft.status, 'InUse') || listAwaiting(image).length > 0,
    isDeclared: (signal) => readIsDeclared(clusterApi, resource, image, signal),
    remove: ({ metadata }, signal) =>
      clusterApi.delete(resource, metadata, { resourceVersion: metadata.resourceVersion ?? '' }, signal),
    hasMember: clusterView.hasMember,
    isWitness: (name) => isWitness(informers.members.get(name)),
    minimalReplica: () => clusterView.settings().imagesMinimalReplica,
    listUsingMembers: () =>
      [...references.instancesOf(resource, image.metadata), ...listAwaiting(image)].flatMap(({ status }) =>
        status?.member === undefined ? [] : [status.member],
      ),
    listUsers: () => references.listUsers(resource, image.metadata),
    listHolders: () => listMembersPendingCleanup(image.status?.members, listOnlineMembers()),
  });
  return createController<Image, ImageDeps>(
    {
      resource,
      informer: images,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [
        pruneRemovedMembersStep,
        inUseStep,
        keepExpiredStep,
        imageExpiryStep,
        chooseImportMemberStep,
        imageReadyStep,
        imageReplicasStep,
      ],
      deletionSteps: [pruneRemovedMembersStep, inUseStep],
      depsFor,
      summarize: (_stored, draft, unsettled) => (isKeptExpired(draft) ? unsettled : undefined),
      alsoOn: [
        enqueueOnMemberAvailability(informers, images, clock),
        enqueueOnChange(clusters, images, clock),
        enqueueOnChange(informers.restrictions, images, clock, {
          when: hasSpecChanged,
          concerns: isInSameNamespace,
        }),
        enqueueOnChange(informers.members, images, clock, {
          when: hasSpecChanged,
          concerns: (image) => importingMemberOf(image) === undefined,
        }),
        enqueueOnChange(snapshots, images, clock, {
          when: ({ before, after }) => before?.status?.takenAt !== after?.status?.takenAt,
          concerns: ({ metadata, spec }, { key }) =>
            spec.source.snapshot !== undefined &&
            key === formatKey({ namespace: metadata.namespace ?? 'default', name: spec.source.snapshot }),
        }),
        relatedKeys(storageVolumes, ({ after }) => [findAwaited(after)].filter((key) => key !== undefined)),
        relatedKeys(snapshots, ({ after }) =>
          [findAwaitedBySnapshot(after)].filter((key) => key !== undefined),
        ),
        periodicKeys(() => listKeysWhere(images, isExpired), expiryLookEveryMs, clock),
        enqueueReferencedObjects(clusterView, resource, clock),
      ],
    },
    tools,
  );
}

/** Returns the key of the image from which the volume has yet to be created. */
function findAwaited(volume: StorageVolume | undefined): string | undefined {
  if (volume?.spec.from?.kind !== 'Image' || volume.status?.path !== undefined) return undefined;
  return formatKey({ namespace: volume.metadata.namespace ?? 'default', name: volume.spec.from.name });
}

function findAwaitedBySnapshot(snapshot: Snapshot | undefined): string | undefined {
  if (snapshot?.spec.image === undefined || snapshot.status?.takenAt !== undefined || isKeptExpired(snapshot))
    return undefined;
  return formatKey({ namespace: snapshot.metadata.namespace ?? 'default', name: snapshot.spec.image });
}
