// A volume has one writer, unless its `spec.shared` allows more.
import { listWritableVolumes } from '../capture/with-volumes.ts';
import type { Instance, InstanceSpec } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandWithExistingProfiles } from '../instance/expand-instance.ts';

type GetProfile = (name: string) => Profile | undefined;

/** The reason of the cause with which the API refuses a second writer. */
export const secondWriterCause = 'SecondWriter';

export function listWrittenVolumes(spec: InstanceSpec, getProfile: GetProfile): readonly string[] {
  return listWritableVolumes(expandWithExistingProfiles({ spec }, getProfile).devices);
}

/** Returns the names of the instances that can write to the volume. A stopped one counts, because it may start at any time. */
export function listWriters(
  volume: string,
  instances: readonly Instance[],
  getProfile: GetProfile,
): readonly string[] {
  const all = instances.filter(
    ({ metadata, spec }) =>
      metadata.deletionTimestamp === undefined && listWrittenVolumes(spec, getProfile).includes(volume),
  );
  return all.filter((one) => !all.some((other) => isRenamedTo(one, other))).map((one) => one.metadata.name);
}

/** A later instance with the former name is another one. */
function isRenamedTo({ metadata }: Instance, successor: Instance): boolean {
  return (
    successor.spec.renamedFrom === metadata.name &&
    (metadata.creationTimestamp ?? '') <= (successor.metadata.creationTimestamp ?? '')
  );
}

/** Attaches the chosen volumes read-only, also those from profiles, whose devices the spec then overrides. */
export function withReadOnlyVolumes(
  spec: InstanceSpec,
  getProfile: GetProfile,
  isChosen: (volume: string) => boolean,
): { readonly spec: InstanceSpec; readonly notes: readonly string[] } {
  const volumes = listWrittenVolumes(spec, getProfile).filter(isChosen);
  const changed = [...expandWithExistingProfiles({ spec }, getProfile).devices]
    .filter(([, { disk }]) => volumes.includes(disk?.volume ?? ''))
    .map(([name, device]) => [name, { ...device, disk: { ...device.disk, readOnly: true } }] as const);
  return {
    spec:
      changed.length === 0 ? spec : { ...spec, devices: { ...spec.devices, ...Object.fromEntries(changed) } },
    notes: volumes.map(
      (name) => `volume ${name} is attached read-only, because another instance writes to it`,
    ),
  };
}
