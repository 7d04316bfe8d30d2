import { isDeepStrictEqual } from 'node:util';
import { copyLabelsAndAnnotations } from '../../api/copy-labels-and-annotations.ts';
import { backupLabel } from '../../api/cluster/backup.ts';
import { isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  instances,
  operations,
  snapshots,
  storageVolumes,
  transfers,
} from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { transferLabel } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { snapshotFinalizer, volumeSnapshotsFinalizer } from '../../api/names.ts';
import { findPendingTransferRestore } from '../../api/storage/disk-requests.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import { formatSettings } from '../../api/storage/snapshot-settings.ts';
import { describeSnapshotSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import { isJsonObject, parseJson, valueAt } from '../../base/json-object.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const prefix = prefixOf(snapshots);
const maxSettingsChars = 1024 ** 2;

/** Records the settings of an instance or volume in its new snapshot, and keeps them there. */
export const admitSnapshotSettings: AdmissionRule = (request, deps) => {
  const { kind, place, subresource, user } = request;
  if (kind.prefix !== prefix || subresource !== undefined || request.object === undefined) return undefined;
  const before = request.stored as Snapshot | undefined; // validated before admission
  const after = request.object as unknown as Snapshot; // validated before admission
  const given = after.spec.settings;
  if (before !== undefined && given !== undefined && given !== before.spec.settings)
    throw invalidObject(kind.served, place.name, [
      fieldCause.forbidden('spec.settings', 'cannot be changed'),
    ]);
  if (before === undefined && given !== undefined) {
    if (!isJsonObject(valueAt(parseJson(given), ['spec'])))
      throw invalidObject(kind.served, place.name, [
        fieldCause.forbidden('spec.settings', 'must be those of another snapshot'),
      ]);
    // Supplied settings need permission to create the source, because a restore applies them as the user who restores.
    requirePermission(deps.authorizer, user, {
      verb: 'create',
      group: musterGroup,
      resource: snapshotSources[after.spec.of.kind].plural,
      namespace: place.namespace ?? '',
    });
  }
  const settings =
    given ?? (before === undefined ? readSettings(request, after, deps) : before.spec.settings);
  return settings === given ? undefined : { object: { ...after, spec: { ...after.spec, settings } } };
};

/** The cluster deletes the Snapshots in `spec.capture.volumes`, so their list needs that permission. */
export const admitCapturedVolumes: AdmissionRule = (
  { kind, object, place, stored, subresource, user },
  { authorizer },
) => {
  if (kind.prefix !== prefix || subresource !== undefined) return undefined;
  const [before, after] = [stored, object].map((one) => valueAt(one, ['spec', 'capture', 'volumes']));
  if (after === undefined || isDeepStrictEqual(before, after)) return undefined;
  const common = { group: musterGroup, namespace: place.namespace ?? '' };
  requirePermission(authorizer, user, { ...common, verb: 'delete', resource: snapshots.plural });
  return undefined;
};

/** Returns the source's settings, if this is a lasting snapshot of its current disk and the creator may read the source. */
function readSettings(
  { place, user }: AdmissionRequest,
  { metadata, spec, status }: Snapshot,
  { authorizer, store }: WriteDeps,
): string | undefined {
  const isTemporary = [backupLabel, standbyLabel, transferLabel].some(
    (label) => metadata.labels?.[label] !== undefined,
  );
  if (
    isTemporary ||
    (spec.from ?? spec.image ?? spec.renamedFrom ?? spec.replaces ?? status?.takenAt) !== undefined
  )
    return undefined;
  const named = { namespace: place.namespace ?? '', name: spec.of.name };
  const mayRead = authorizer.decide(user, {
    ...named,
    verb: 'get',
    group: musterGroup,
    resource: snapshotSources[spec.of.kind].plural,
  }).isAllowed;
  if (!mayRead) return undefined;
  const view = viewStore(store);
  const instance = spec.of.kind === 'Instance' ? view.get(instances, named) : undefined;
  const config = spec.of.kind === 'Instance' ? undefined : view.get(storageVolumes, named)?.spec.config;
  const settings = instance ? formatSettings(instance) : config && JSON.stringify({ spec: { config } });
  return settings !== undefined && settings.length <= maxSettingsChars ? settings : undefined;
}

/**
 * Renames a snapshot in one write. The former object vanishes without a deletion timestamp, so its member never removes the
 * content.
 */
export const admitSnapshotRename: AdmissionRule = (
  { kind, object, operation, place, user },
  { authorizer, store },
) => {
  if (kind.prefix !== prefix || operation !== 'create') return undefined;
  const wanted = object as unknown as Snapshot; // validated before admission
  const { replaces: name, of, renamedFrom, from, image, group } = wanted.spec;
  // A manifest that was saved after a rename already has `renamedFrom`. Applying it must not repeat the rename.
  if (name === undefined || renamedFrom !== undefined) return undefined;
  const named = { namespace: place.namespace ?? '', name };
  for (const verb of ['get', 'delete'])
    requirePermission(authorizer, user, { ...named, verb, group: musterGroup, resource: snapshots.plural });
  const key = storageKey(prefix, named);
  const entry = store.get(key);
  const former = viewStore(store).get(snapshots, named);
  const refuse = (problem: string): Error =>
    invalidObject(kind.served, place.name, [fieldCause.invalid('spec.replaces', name, problem)]);
  if (entry === undefined || former === undefined || !isDeepStrictEqual(former.spec.of, of))
    throw refuse(`${describeSnapshotSource(of)} has no such snapshot`);
  const problem =
    (from ?? image ?? group) === undefined
      ? findObstacle(former, store)
      : 'it excludes from, image and group';
  if (problem !== undefined) throw refuse(problem);
  const { metadata, spec, status } = former;
  const { description, expiresAt, settings, stateful } = spec;
  const origin = spec.renamedFrom ?? {
    name,
    uid: metadata.uid,
    takenAt: status?.takenAt,
    sequence: status?.sequence,
  };
  return {
    object: {
      ...wanted,
      metadata: {
        ...copyLabelsAndAnnotations(metadata),
        ...wanted.metadata,
        ownerReferences: metadata.ownerReferences,
        finalizers: metadata.finalizers,
      },
      spec: {
        description,
        expiresAt,
        ...wanted.spec,
        settings,
        stateful,
        capture: status?.capture,
        renamedFrom: origin,
      },
    },
    conditions: [{ key, revision: entry.revision }],
    companions: [{ kind: 'delete', key }],
  };
};

function findObstacle(snapshot: Snapshot, store: StoreReader): string | undefined {
  const {
    metadata: { deletionTimestamp, finalizers = [], labels = {}, name, namespace = '' },
    spec: { of },
  } = snapshot;
  if (!isTrue(snapshot.status, 'Ready') || deletionTimestamp !== undefined)
    return 'it is not ready, or is being deleted';
  if (
    Object.keys(labels).some((label) => label.startsWith(`${musterGroup}/`)) ||
    finalizers.some((one) => one !== snapshotFinalizer && one !== volumeSnapshotsFinalizer) ||
    snapshot.spec.partOf !== undefined
  )
    return 'a controller manages it by its name';
  const view = viewStore(store);
  const source = view.get<Instance | StorageVolume>(snapshotSources[of.kind], { namespace, name: of.name });
  const isBusy =
    source === undefined ||
    source.metadata.deletionTimestamp !== undefined ||
    ['claim', 'move', 'operation', 'renamedTo'].some(
      (field) => valueAt(source.status, [field]) !== undefined,
    ) ||
    source.spec.hold !== undefined;
  if (isBusy) return `${describeSnapshotSource(of)} is busy or is being deleted; try again later`;
  const isNeeded =
    view
      .list(operations, namespace)
      .some(({ spec, status }) => spec.snapshot === name && status?.outcome === undefined) ||
    view
      .list(transfers, namespace)
      .some(
        ({ spec, status }) =>
          isDeepStrictEqual(spec.of, of) && !['Completed', 'Failed'].includes(status?.phase ?? ''),
      ) ||
    findPendingTransferRestore(source)?.snapshot === name ||
    view
      .list(instances, namespace)
      .some(({ spec, status }) => spec.from?.name === name && status?.imageDigest === undefined) ||
    view
      .list(storageVolumes, namespace)
      .some(({ spec, status }) => spec.from?.name === name && status?.path === undefined);
  return isNeeded ? 'a restore, a copy or a transfer needs it; try again later' : undefined;
}
