import { isDeepStrictEqual } from 'node:util';
import { isTemporarySnapshot, withoutTemporaryLabel } from '../../api/capture/build-capture.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { identifyRole } from '../declared/identify-writer.ts';
import { snapshotPrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Users can start any number of copies and exports, so only this many Snapshots of one disk are free at a time. */
export const maxTemporarySnapshotsPerDisk = 4;

/** A temporary Snapshot counts against no quota, so a user can neither mark one as such, nor keep one for free. */
export const admitTemporarySnapshot: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored, subresource, user } = request;
  if (kind.prefix !== snapshotPrefix || object === undefined || subresource !== undefined) return undefined;
  const role = identifyRole({ user });
  if (role === 'controller') return undefined;
  const isMarked = isTemporarySnapshot(metadataOf(object));
  if (stored === undefined || !isTemporarySnapshot(metadataOf(stored))) {
    // The CLI builds the same Snapshot when it runs an operation itself, so the label is no reason for a refusal.
    const mayBeFree = stored === undefined && role !== 'user';
    if (!isMarked || (mayBeFree && hasFreePlace(request, deps))) return undefined;
    return { object: withoutLabel(object) };
  }
  if (isDeepStrictEqual(readLifetime(stored), readLifetime(object)) && !addsFinalizer(stored, object))
    return undefined;
  if (valueAt(stored, ['spec', 'withVolumes']) !== true) return { object: withoutLabel(object) };
  // The Snapshots of its volumes would stay free.
  throw forbiddenWrite(
    kind,
    place.name,
    'it is temporary, so its labels, finalizers and expiry are fixed; take your own',
  );
};

/** Returns what decides when the Snapshot is deleted. */
function readLifetime(object: JsonObject): unknown {
  const labels = Object.entries(metadataOf(object).labels ?? {});
  const own = labels.filter(([key]) => key.startsWith(`${musterGroup}/`));
  return [Object.fromEntries(own), valueAt(object, ['spec', 'expiresAt'])];
}

function addsFinalizer(stored: JsonObject, object: JsonObject): boolean {
  const { finalizers: known = [] } = metadataOf(stored);
  return (metadataOf(object).finalizers ?? []).some((one) => !known.includes(one));
}

/** A disk that does not exist has none, or a linked cluster could store any number under invented names. */
function hasFreePlace({ object, place }: AdmissionRequest, { quotas, store }: WriteDeps): boolean {
  const { of } = (object as unknown as Snapshot).spec; // validated before admission
  if (
    viewStore(store).get<KubernetesObject>(snapshotSources[of.kind], { ...place, name: of.name }) ===
    undefined
  )
    return false;
  const others = quotas.usage
    .listTemporarySnapshots(place.namespace ?? '')
    .filter(({ value }) => isDeepStrictEqual(valueAt(decodeStoredJson(value), ['spec', 'of']), of));
  return others.length < maxTemporarySnapshotsPerDisk;
}

function withoutLabel(object: JsonObject): JsonObject {
  return withMetadata(object, withoutTemporaryLabel(metadataOf(object)));
}
