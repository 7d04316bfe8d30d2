// The volumes of a Copy with `spec.withVolumes`. They are created before the instance, which could otherwise start without them.
import {
  listCapturedVolumes,
  nameVolumeCopy,
  retargetVolumeDevices,
  explainMissingVolumeSnapshot,
  isWritable,
  listWritableVolumes,
} from '../api/capture/with-volumes.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import { volumeSpecForImport } from '../api/formats/export-index.ts';
import type { InstanceSpec, Instance } from '../api/generated/instance.ts';
import type { Operation } from '../api/generated/operation.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../api/instance/expand-instance.ts';
import { valueAt } from '../base/json-object.ts';
import { type OperationFacts, type Step, type Target, createdByAnnotation, fail } from './step.ts';

/** Returns undefined once each volume has its copy. */
export function planVolumeCopies(facts: OperationFacts): Step | undefined {
  const { operation, snapshot, target, profiles = [], volumes = [] } = facts;
  const { to, withVolumes } = operation.spec;
  if (withVolumes !== true || snapshot === undefined) return undefined;
  const find = (name: string): StorageVolume | undefined =>
    volumes.find(({ metadata }) => metadata.name === name);
  const { devices } = expandWithExistingProfiles(target as Instance, (name) =>
    profiles.find(({ metadata }) => metadata.name === name),
  ); // by admission
  const attached = listWritableVolumes(devices).filter(
    (name) => isWritable(find(name)) && find(name)?.spec.shared !== true,
  );
  const parts = listCapturedVolumes(snapshot);
  const missing = explainMissingVolumeSnapshot(snapshot);
  if (missing !== undefined) return fail('NoVolumes', missing);
  // The copy gets the current devices, so it would have a volume from another time.
  const late = attached.find((name) => !parts.some((part) => part.name === name));
  if (late !== undefined)
    return fail('NoVolumes', `volume ${late} was attached after the snapshot was taken`);
  for (const part of parts.filter(({ name }) => devices.values().some(({ disk }) => disk?.volume === name))) {
    const name = nameVolumeCopy(to?.name ?? '', part.name);
    const original = find(part.name);
    const copy = find(name);
    if (copy !== undefined) {
      if (!listCreatedVolumes(facts).includes(copy))
        return fail('AlreadyExists', `volume "${name}" already exists; choose another name for the copy`);
      if (!isTrue(copy.status, 'Ready')) return followVolume(copy);
    } else if (original === undefined) return fail('Deleted', `volume "${part.name}" was deleted`);
    else return { kind: 'create', object: buildVolume(operation, original, name, part.snapshot) };
  }
  return undefined;
}

function followVolume({ metadata, status }: StorageVolume): Step {
  const message = `volume ${metadata.name}: ${findCondition(status, 'Ready')?.message ?? 'being created'}`;
  return isTrue(status, 'Stalled') ? fail('Stalled', message) : { kind: 'wait', message };
}

function buildVolume(
  operation: Operation,
  { apiVersion, kind, spec }: StorageVolume,
  name: string,
  snapshot: string,
): StorageVolume {
  const { namespace = '', uid = '' } = operation.metadata;
  const member = valueAt(operation.spec.to?.patch, ['placement', 'member']);
  return {
    apiVersion,
    kind,
    metadata: { namespace, name, annotations: { [createdByAnnotation]: uid } },
    spec: {
      ...volumeSpecForImport(spec),
      ...(typeof member === 'string' && { member }),
      from: { kind: 'Snapshot', name: snapshot },
    },
  };
}

/** Returns the copy's spec, with its own volumes in place of the original's. */
export function withVolumeCopies(
  { operation, snapshot, profiles = [] }: OperationFacts,
  spec: InstanceSpec,
): InstanceSpec {
  const { to, withVolumes } = operation.spec;
  if (withVolumes !== true) return spec;
  const { devices } = expandWithExistingProfiles({ spec }, (name) =>
    profiles.find(({ metadata }) => metadata.name === name),
  );
  const names = new Map(
    listCapturedVolumes(snapshot).map(({ name }) => [name, nameVolumeCopy(to?.name ?? '', name)]),
  );
  return { ...spec, devices: { ...spec.devices, ...retargetVolumeDevices(devices, names) } };
}

export function listCreatedVolumes({
  operation,
  volumes = [],
}: OperationFacts<Target | undefined>): readonly StorageVolume[] {
  return volumes.filter(
    ({ metadata }) => metadata.annotations?.[createdByAnnotation] === operation.metadata.uid,
  );
}
