import type { InstanceSpec } from '../generated/instance.ts';
import type { StorageVolumeSpec } from '../generated/storage-volume.ts';
import { withoutHistory } from '../instance/without-history.ts';

/** The last entry of an export: without it the file is not whole. */
export const indexEntry = 'backup/index.json';
export const diskEntry = 'backup/disk';
const format = 'muster-export/1';

export interface ExportIndex {
  readonly format: typeof format;
  readonly createdAt: string;
  /** An index has either an instance or a volume. */
  readonly instance?: { readonly name: string; readonly spec: InstanceSpec };
  readonly volume?: { readonly name: string; readonly spec: StorageVolumeSpec };
  readonly disk: ExportedDisk;
  /** Oldest first. */
  readonly snapshots: readonly ExportedSnapshot[];
}

export interface ExportedDisk {
  /** SHA-256 of the archive entry, which is in the format of an image. */
  readonly digest: string;
  readonly metadataBytes: number;
}

export interface ExportedSnapshot extends ExportedDisk {
  readonly name: string;
  readonly expiresAt?: string | undefined;
  readonly description?: string | undefined;
}

export function snapshotEntry(name: string): string {
  return `backup/snapshots/${name}`;
}

export function buildIndex(content: Omit<ExportIndex, 'format'>): ExportIndex {
  return { format, ...content };
}

export function parseIndex(text: string): ExportIndex {
  const index = JSON.parse(text) as Partial<ExportIndex>;
  if (index.format === format) return index as ExportIndex; // whoever writes the format writes all of it
  throw new Error(`it has the format "${String(index.format)}", and this release reads "${format}"`);
}

/** What belongs to the place that it was in does not come along, nor does it run before somebody has looked at it. */
export function specForImport(spec: InstanceSpec, image: string): InstanceSpec {
  const { placement: _placement, ...kept } = withoutHistory(spec);
  return { ...kept, image, running: false };
}
