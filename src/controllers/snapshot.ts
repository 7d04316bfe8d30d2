import { isWritable, listWritableVolumes } from '../api/capture/with-volumes.ts';
import type { Instance } from '../api/generated/instance.ts';
import { snapshots as resource } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { findDisruptionClaim, isMoveClaim } from '../api/instance/claim.ts';
import { formatKey, keyOf, keyInNamespaceOf } from '../api/resource.ts';
import { nowLowerBound } from '../base/clock.ts';
import { keepExpiredStep, type KeepExpiredDeps } from '../reconcilers/keep-expired-step.ts';
import { cleanUpAbandonedImportStep } from '../reconcilers/snapshot/abandoned.ts';
import { snapshotExpiryStep } from '../reconcilers/snapshot/expiry.ts';
import { ownerAndFinalizerStep } from '../reconcilers/snapshot/held.ts';
import {
  followMovedSourceStep,
  snapshotPlacementStep,
  type PlacementDeps,
} from '../reconcilers/snapshot/placement.ts';
import {
  type VolumeSnapshotsDeps,
  deleteVolumeSnapshotsStep,
  createVolumeSnapshotsStep,
} from '../reconcilers/snapshot/create-volume-snapshots-step.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import type { InformerChange } from '../runtime/informer.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { countWriters } from './views/carried-volumes.ts';
import { enqueueOnMemberAvailability } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { readIsDeclared } from './read-is-declared.ts';

type SnapshotDeps = KeepExpiredDeps & PlacementDeps & VolumeSnapshotsDeps;

export function createSnapshotController(
  clusterView: ClusterView,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { informers, indexes, hasMember, references } = clusterView;
  const { instances, snapshots, storageVolumes } = informers;
  const { clock, clusterApi } = tools;
  const depsFor = (stored: Snapshot, { namespace = 'default' } = stored.metadata): SnapshotDeps => ({
    isDeclared: (signal) => readIsDeclared(clusterApi, resource, stored, signal),
    hasMember,
    getSource: ({ kind, name }) =>
      (kind === 'Instance' ? instances : storageVolumes).get(formatKey({ namespace, name })),
    nowMs: () => nowLowerBound(clock),
    listVolumes(name) {
      const instance = instances.get(formatKey({ namespace, name }));
      if (instance?.status?.imageDigest === undefined || isMoveClaim(findDisruptionClaim(instance)))
        return undefined;
      return listWritableVolumes(references.devicesOf(instance)).filter((attached) => {
        const volume = storageVolumes.get(keyInNamespaceOf(instance, attached));
        return (
          isWritable(volume) &&
          volume?.status?.path !== undefined &&
          countWriters(clusterView, volume) < 2 &&
          volume.status.member === instance.status?.member
        );
      });
    },
    read: (name, signal) => clusterApi.get(resource, { namespace, name }, signal),
    create: (snapshot, signal) => clusterApi.create(resource, snapshot, signal),
    expire: ({ metadata }, expiresAt, signal) =>
      clusterApi.mergePatch(resource, metadata, { spec: { expiresAt } }, {}, signal),
    remove: ({ metadata: { name, uid } }, signal) =>
      clusterApi.delete(resource, { namespace, name }, uid === undefined ? {} : { uid }, signal),
  });
  const listFollowers = ({
    key,
    before,
    after,
  }: InformerChange<Instance | StorageVolume>): readonly string[] => {
    const isNews =
      before?.metadata.uid !== after?.metadata.uid || before?.status?.member !== after?.status?.member;
    return after !== undefined && isNews ? indexes.snapshotsBySource.of(key).map(keyOf) : [];
  };
  return createController<Snapshot, SnapshotDeps>(
    {
      resource,
      informer: snapshots,
      metadataSteps: [ownerAndFinalizerStep, deleteVolumeSnapshotsStep],
      statusSteps: [
        keepExpiredStep,
        followMovedSourceStep,
        cleanUpAbandonedImportStep,
        snapshotPlacementStep,
        createVolumeSnapshotsStep,
        snapshotExpiryStep,
      ],
      deletionSteps: [followMovedSourceStep],
      depsFor,
      // Once the snapshot is placed, its member reports `Ready`.
      summarize: (_stored, { status }, unsettled) => (status.member === undefined ? unsettled : undefined),
      alsoOn: [
        enqueueOnMemberAvailability(
          informers,
          snapshots,
          clock,
          ({ status }, { key }) => status?.member === key,
        ),
        relatedKeys(instances, listFollowers),
        relatedKeys(storageVolumes, listFollowers),
      ],
    },
    tools,
  );
}
