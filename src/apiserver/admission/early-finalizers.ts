import { isRoutineSnapshot } from '../../api/capture/build-capture.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllersGroup, instanceFinalizer, snapshotFinalizer } from '../../api/names.ts';
import { describePlaced } from '../../api/placement/describe-placed.ts';
import { reportCondition } from '../../api/report-condition.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { valueAt } from '../../base/json-object.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/**
 * Adds an instance's finalizer in the write that places it. An instance that has data on a host can then never vanish from
 * the API, and a launch needs no separate write for the finalizer.
 */
export const admitPlacedInstance: AdmissionRule = ({ kind: { served }, subresource, user, object }) => {
  const isInstanceStatus =
    served.group === musterGroup && served.plural === instances.plural && subresource === 'status';
  if (!isInstanceStatus || object === undefined || !user.groups.includes(controllersGroup)) return undefined;
  const metadata = metadataOf(object);
  const { finalizers = [], deletionTimestamp } = metadata;
  const isPlaced = valueAt(object, ['status', 'member']) !== undefined;
  if (!isPlaced || deletionTimestamp !== undefined || finalizers.includes(instanceFinalizer))
    return undefined;
  return { object: withMetadata(object, { ...metadata, finalizers: [...finalizers, instanceFinalizer] }) };
};

/**
 * Gives a new snapshot its owner, its finalizer and its source's member, so that the member need not wait for two writes of
 * the controller. The controller still makes them if the source has no disk yet.
 */
export const admitNewSnapshot: AdmissionRule = ({ kind, operation, place, object }, { clock, store }) => {
  if (kind.prefix !== prefixOf(snapshots) || operation !== 'create' || object === undefined) return undefined;
  const { metadata, spec, status } = object as unknown as Snapshot; // validated before admission
  const isPlain =
    (metadata.ownerReferences ?? metadata.finalizers ?? status?.member ?? spec.renamedFrom) === undefined;
  if (!isPlain) return undefined;
  const resource = snapshotSources[spec.of.kind];
  const named = { namespace: place.namespace ?? '', name: spec.of.name };
  const entry = store.get(storageKey(prefixOf(resource), named));
  const source = viewStore(store).get<Instance | StorageVolume>(resource, named);
  const { uid, deletionTimestamp } = source?.metadata ?? {};
  const member = deletionTimestamp === undefined ? source?.status?.member : undefined;
  if (entry === undefined || uid === undefined || member === undefined) return undefined;
  const owner = { apiVersion: resource.apiVersion, kind: resource.kind, name: named.name, uid };
  const placed = { ...status, member };
  // Saves the controller's write in each round. Other snapshots need that write, because it records their Event `Placed`.
  if (isRoutineSnapshot(metadata))
    reportCondition(metadata, placed, 'Placed', { status: 'True', ...describePlaced(member) }, clock.now());
  return {
    object: {
      ...object,
      metadata: { ...metadata, ownerReferences: [owner], finalizers: [snapshotFinalizer] },
      status: placed,
    },
    // A lagging member could otherwise name a deleted owner, and the garbage collector would delete the snapshot.
    conditions: [{ key: entry.key, revision: entry.revision }],
  };
};
