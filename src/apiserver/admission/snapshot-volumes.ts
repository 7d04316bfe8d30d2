import { rolloutSnapshotLabel, temporaryLabel } from '../../api/capture/build-capture.ts';
import { instances, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { musterGroup } from '../../api/meta.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { listOwnVolumes } from './volume-writers.ts';

/** A snapshot of an instance includes the volumes that only it writes, unless it says otherwise. */
export const admitSnapshotVolumes: AdmissionRule = (
  { kind, object, place, stored, subresource },
  { store },
) => {
  if (kind.prefix !== prefixOf(snapshots) || object === undefined || subresource !== undefined)
    return undefined;
  const snapshot = object as unknown as Snapshot; // validated before admission
  const { spec } = snapshot;
  const including = { object: { ...object, spec: { ...spec, withVolumes: true } } };
  if (spec.withVolumes !== undefined) return undefined;
  // A client that replaces the Snapshot may not know of this default.
  if (stored !== undefined)
    return (stored as unknown as Snapshot).spec.withVolumes === true ? including : undefined; // validated when written
  const instance = isOfWholeInstance(snapshot)
    ? viewStore(store).get(instances, { ...place, name: spec.of.name })
    : undefined;
  const [volume] = instance === undefined ? [] : listOwnVolumes(store, instance);
  if (volume === undefined) return undefined;
  if (spec.stateful !== true) return including;
  const problem = `a stateful snapshot cannot include volume ${volume}; set this to false (--without-volumes) to leave it out`;
  throw invalidObject(kind.served, place.name, [fieldCause.required('spec.withVolumes', problem)]);
};

/** False for one that takes over another's content, and for those of Muster's procedures, which choose their disks themselves. */
function isOfWholeInstance({ metadata: { labels = {} }, spec, status }: Snapshot): boolean {
  const origin =
    spec.group ?? spec.from ?? spec.image ?? spec.replaces ?? spec.renamedFrom ?? status?.takenAt;
  const isManaged = Object.keys(labels).some(
    (key) => key.startsWith(`${musterGroup}/`) && ![rolloutSnapshotLabel, temporaryLabel].includes(key),
  );
  return spec.of.kind === instances.kind && origin === undefined && !isManaged;
}
