import { asObject, isJsonObject, parseJson, valueAt } from '../../base/json-object.ts';
import type { Instance, InstanceSpec } from '../generated/instance.ts';
import type { Snapshot } from '../generated/snapshot.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { lxdSpellingsAnnotation } from '../names.ts';

/** The spec fields that a snapshot keeps: all but those for the disk, placement, power state and one-shot requests. */
const fields = [
  'application',
  'backup',
  'boot',
  'cloudInit',
  'config',
  'description',
  'devices',
  'dnsAliases',
  'env',
  'envFrom',
  'evacuation',
  'files',
  'linux',
  'liveness',
  'migration',
  'profiles',
  'raw',
  'readiness',
  'resources',
  'security',
  'snapshots',
] as const satisfies readonly (keyof InstanceSpec)[];

/** Returns the value of a Snapshot's `spec.settings`. */
export function formatSettings({ metadata, spec }: Instance): string {
  const kept = Object.fromEntries(fields.map((field) => [field, spec[field]]));
  return JSON.stringify({ spec: kept, spellings: metadata.annotations?.[lxdSpellingsAnnotation] });
}

/**
 * Returns the instance with the settings of the snapshot, or undefined if that has none. The result has not been validated.
 * Its root disk stays as it is, because the disk may have grown or moved to another pool.
 */
export function withSnapshotSettings(
  instance: Instance,
  { spec: { settings = '' } }: { readonly spec: Pick<Snapshot['spec'], 'settings'> },
): Instance | undefined {
  const { spec: saved, spellings } = asObject(parseJson(settings));
  if (!isJsonObject(saved)) return undefined;
  const select = (devices: unknown, isRoot: boolean): (readonly [string, unknown])[] =>
    Object.entries(asObject(devices)).filter(
      ([, one]) => (valueAt(one, ['disk', 'path']) === '/') === isRoot,
    );
  const all = [...select(saved['devices'], false), ...select(instance.spec.devices, true)];
  const devices = all.length === 0 ? undefined : Object.fromEntries(all);
  const spec = {
    ...instance.spec,
    ...Object.fromEntries(fields.map((field) => [field, saved[field]])),
    devices,
  };
  const { [lxdSpellingsAnnotation]: _newer, ...others } = instance.metadata.annotations ?? {};
  const annotations =
    typeof spellings === 'string' ? { ...others, [lxdSpellingsAnnotation]: spellings } : others;
  return { ...instance, metadata: { ...instance.metadata, annotations }, spec: spec as InstanceSpec };
}

/** An annotation on an instance, with the UID of the last Operation that has restored its settings. */
export const settingsRestoredByAnnotation = 'muster.dev/settings-restored-by';
/** An annotation on an instance while that Operation runs, with the settings from before. */
export const formerSettingsAnnotation = 'muster.dev/former-settings';

/** Returns the owner of a disk that is being replaced, with the settings that this disk ran with. */
export function withFormerSettings(owner: Instance | StorageVolume): Instance | StorageVolume {
  const { [formerSettingsAnnotation]: settings, ...annotations } = owner.metadata.annotations ?? {};
  if (settings === undefined || annotations[settingsRestoredByAnnotation] !== owner.status?.operation?.uid)
    return owner;
  const instance = { ...owner, metadata: { ...owner.metadata, annotations } } as Instance; // only an instance has settings
  return withSnapshotSettings(instance, { spec: { settings } }) ?? owner;
}

/** For a list that must fit into one object or file: drops the settings of the oldest snapshots beyond `maxChars`. */
export function trimOldestSnapshotSettings<T extends { readonly settings?: string | undefined }>(
  oldestFirst: readonly T[],
  maxChars: number,
): T[] {
  let total = 0;
  return oldestFirst
    .toReversed()
    .map((one) => ((total += one.settings?.length ?? 0) > maxChars ? { ...one, settings: undefined } : one))
    .toReversed();
}
