import { findJsonLimitViolation } from '../../base/json-limits.ts';
import { isJsonObject, type JsonObject } from '../../base/json-object.ts';
import type { Capture } from '../capture/consistency.ts';
import { nameVolumeCopy, retargetVolumeDevices } from '../capture/with-volumes.ts';
import type { LabelsAndAnnotations } from '../copy-labels-and-annotations.ts';
import type { InstanceSpec } from '../generated/instance.ts';
import type { StorageVolumeSpec } from '../generated/storage-volume.ts';
import { withPinnedHardwareVersion } from '../instance/machines.ts';
import { withoutOneShotRequests } from '../instance/without-one-shot-requests.ts';
import { formatTimestamp } from './timestamp.ts';

/** The last entry of an export. A file without it is incomplete. */
export const indexEntry = 'backup/index.json';
export const diskEntry = 'backup/disk';
const format = 'muster-export/1';
/** An instance with its volumes, which an earlier release would import without them. */
const formatWithVolumes = 'muster-export/2';
export const maxIndexBytes = 4 * 1024 ** 2;
export const maxSnapshots = 2_000;

export interface ExportIndex {
  readonly format: typeof format | typeof formatWithVolumes;
  readonly createdAt: string;
  /** An index has either an instance or a volume. */
  readonly instance?: LabelsAndAnnotations & { readonly name: string; readonly spec: InstanceSpec };
  readonly volume?: LabelsAndAnnotations & { readonly name: string; readonly spec: StorageVolumeSpec };
  readonly disk: ExportedDisk;
  /** The exported snapshots, oldest first. */
  readonly snapshots: readonly ExportedSnapshot[];
  /** The instance's volumes, from the same instant as its disk. Each has the entry `volumeEntry`. */
  readonly volumes?: readonly ExportedVolume[] | undefined;
  readonly capture?: Capture | undefined;
}

export interface ExportedVolume extends ExportedDisk, LabelsAndAnnotations {
  readonly name: string;
  readonly spec: StorageVolumeSpec;
}

export interface ExportedDisk {
  /** SHA-256 of the archive entry, which is in the format of an image. */
  readonly digest: string;
  /** The size of the metadata at the start of the archive entry; 0 for a VM disk image. */
  readonly metadataBytes: number;
}

export interface ExportedSnapshot extends ExportedDisk {
  readonly name: string;
  readonly expiresAt?: string | undefined;
  readonly description?: string | undefined;
  readonly settings?: string | undefined;
  readonly capture?: Capture | undefined;
}

/** One line of the response of the subresource `import`. */
export interface ImportStatus {
  readonly phase: 'Failed' | 'Running' | 'Succeeded';
  /** The name of the Instance or StorageVolume. */
  readonly name: string;
  readonly uid?: string | undefined;
  /** How the imported object differs from the file. */
  readonly notes: readonly string[];
  readonly message?: string;
  readonly member?: string | undefined;
}

/** Names a snapshot's entry. A tar header has space for only 100 bytes of a name. */
export function snapshotEntry(name: string): string {
  return `backup/snapshots/${name}`.slice(0, 100);
}

export function isExportEntry(name: string): boolean {
  return /^backup\/(disk|index\.json|(snapshots|volumes)\/[^/]+)$/.test(name);
}

export function volumeEntry(position: number): string {
  return `backup/volumes/${position}`;
}

/** Returns the exported disks, keyed by their archive entry. */
export function listDisks({ disk, snapshots, volumes = [] }: ExportIndex): ReadonlyMap<string, ExportedDisk> {
  return new Map([
    [diskEntry, disk],
    ...snapshots.map((one) => [snapshotEntry(one.name), one] as const),
    ...volumes.map((one, at) => [volumeEntry(at), one] as const),
  ]);
}

export function buildIndex(content: Omit<ExportIndex, 'format'>): ExportIndex {
  return { format: content.volumes === undefined ? format : formatWithVolumes, ...content };
}

export function parseIndex(text: string): ExportIndex {
  const excess = findJsonLimitViolation(text);
  if (excess !== undefined) throw new Error(`its index ${excess}`);
  const index: unknown = JSON.parse(text);
  const { format: found, instance, volume, disk, snapshots, volumes = [] } = isJsonObject(index) ? index : {};
  if (found !== format && found !== formatWithVolumes)
    throw new Error(
      `it has the format ${JSON.stringify(found)}, and this release reads "${format}" and "${formatWithVolumes}"`,
    );
  const isNamed = (one: unknown): one is JsonObject => isJsonObject(one) && typeof one['name'] === 'string';
  const isDisk = (one: unknown): boolean =>
    isJsonObject(one) && typeof one['digest'] === 'string' && Number.isInteger(one['metadataBytes']);
  const subject = instance ?? volume;
  const hasDisks =
    isDisk(disk) && Array.isArray(snapshots) && snapshots.every((one) => isNamed(one) && isDisk(one));
  const isWhole = (one: JsonObject): boolean =>
    isJsonObject(one['spec']) &&
    [one['labels'], one['annotations']].every((marks) => marks === undefined || isJsonObject(marks));
  const hasVolumes =
    Array.isArray(volumes) &&
    volumes.every((one) => instance !== undefined && isNamed(one) && isDisk(one) && isWhole(one));
  if (hasDisks && hasVolumes && isNamed(subject) && isWhole(subject)) return index as ExportIndex; // the API validates the rest
  throw new Error('it is damaged: its index is incomplete');
}

/**
 * Drops the settings that belong to the original's location. The instance is imported stopped, so the user can review it
 * first.
 */
export function specForImport(spec: InstanceSpec, image: string): InstanceSpec {
  const { placement: _placement, ...kept } = withPinnedHardwareVersion(withoutOneShotRequests(spec));
  return { ...kept, image, running: false };
}

/** Keeps the fields that describe a volume's content, and drops its location and origin. */
export function volumeSpecForImport(spec: StorageVolumeSpec): StorageVolumeSpec {
  const { pool, contentType, shared, size, description, snapshots, config } = spec;
  return { pool, contentType, shared, size, description, snapshots, config };
}

/** An instance that is imported under another name gets volumes with other names, as a copy does. */
export function renameVolumes<T extends { readonly name: string }>(
  instance: NonNullable<ExportIndex['instance']>,
  volumes: readonly T[],
  name: string,
): { readonly spec: InstanceSpec; readonly volumes: readonly T[] } {
  const { spec } = instance;
  if (name === instance.name || volumes.length === 0) return { spec, volumes };
  const names = new Map(volumes.map((one) => [one.name, nameVolumeCopy(name, one.name)]));
  return {
    spec: {
      ...spec,
      devices: { ...spec.devices, ...retargetVolumeDevices(Object.entries(spec.devices ?? {}), names) },
    },
    volumes: volumes.map((one) => ({ ...one, name: nameVolumeCopy(name, one.name) })),
  };
}

/** Drops an expiry that has passed: the snapshot would be deleted at once, and may be the reason for the import. */
export function dropPastExpiry(
  name: string,
  expiry: string | null | undefined,
  nowMs: number,
): { readonly expiresAt?: string; readonly note?: string } {
  const endMs = readTime(expiry);
  if (endMs === undefined) return {};
  if (endMs >= nowMs + soonMs) return { expiresAt: formatTimestamp(endMs) };
  return { note: `Snapshot ${name} was to expire at ${formatTimestamp(endMs)}, and is kept` };
}

/** A snapshot must not expire during the import. */
const soonMs = 3_600_000;

/** Go writes "never" as the year 1. */
export function readTime(text: string | null | undefined): number | undefined {
  const ms = Date.parse(text ?? '');
  return ms > 0 && ms < Date.UTC(10_000, 0) ? ms : undefined;
}
