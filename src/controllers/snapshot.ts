import type { Instance } from '../api/generated/instance.ts';
import { snapshots as resource } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { formatKey, keyOf } from '../api/resource.ts';
import { abandoned } from '../reconcilers/snapshot/abandoned.ts';
import { expiry, type ExpiryDeps } from '../reconcilers/snapshot/expiry.ts';
import { held, type HeldDeps } from '../reconcilers/snapshot/held.ts';
import { following, placement, type PlacementDeps } from '../reconcilers/snapshot/placement.ts';
import type { InformerChange } from '../runtime/informer.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { onAvailability } from './views/wakers.ts';
import type { World } from './views/world.ts';

type SnapshotDeps = ExpiryDeps & HeldDeps & PlacementDeps;

export function createSnapshotController(
  { informers, indexes, hasMember }: World,
  tools: ControllerTools,
): Controller {
  const { instances, snapshots, storageVolumes } = informers;
  const { clock, clusterApi } = tools;
  const depsFor = ({ metadata: { namespace = 'default' } }: Snapshot): SnapshotDeps => ({
    hasMember,
    getSource: ({ kind, name }) =>
      (kind === 'Instance' ? instances : storageVolumes).get(formatKey({ namespace, name })),
    nowMs: () => clock.now(),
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
      metadataSteps: [held],
      statusSteps: [following, abandoned, placement, expiry],
      deletionSteps: [following],
      depsFor,
      // Once the snapshot is placed, its member reports `Ready`.
      summarize: (_stored, { status }, unsettled) => (status.member === undefined ? unsettled : undefined),
      alsoOn: [
        onAvailability(informers, snapshots, clock, ({ status }, { key }) => status?.member === key),
        relatedKeys(instances, listFollowers),
        relatedKeys(storageVolumes, listFollowers),
      ],
    },
    tools,
  );
}
