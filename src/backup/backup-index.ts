import type { Image, ImageSpec } from '../api/generated/image.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';

export const labelFormat = 'muster-cluster-backup/1';

/** A backup's unencrypted summary. It is written first, and again after the backup is verified. */
export interface BackupLabel {
  readonly format: typeof labelFormat;
  /** The name of the backup's directory. */
  readonly id: string;
  readonly clusterId: string;
  /** The name of the BackupSchedule that created the backup. */
  readonly schedule: string;
  readonly startedAt: string;
  readonly state: 'Complete' | 'Partial' | 'Unfinished';
  readonly isEncrypted: boolean;
  readonly sizeBytes?: number;
}

/** The digest and size are those of the unencrypted content. */
export interface StoredFile {
  readonly file: string;
  readonly digest: string;
  readonly sizeBytes: number;
}

/** An object that has content outside the store. */
export interface Subject {
  readonly kind: 'Image' | 'Instance' | 'StorageVolume';
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A backed-up disk or image. Its file has the format of an Image's content. */
export interface BackupItem extends Pick<ImageSpec, 'type'>, StoredFile, Subject {
  readonly metadataBytes?: number | undefined;
  /** The object when its disk was captured. Backups of 0.2 have it only in their store. */
  readonly object?: Image | Instance | StorageVolume | undefined;
}

export interface BackupIndex {
  /** What `muster backup store` writes. */
  readonly store: StoredFile;
  readonly items: readonly BackupItem[];
  /** What the backup should contain but does not. */
  readonly missing: readonly (Subject & { readonly reason: string })[];
}

const words = { Image: 'image', Instance: 'instance', StorageVolume: 'volume' } as const;

export function nameSubject({ kind, namespace, name }: Omit<Subject, 'uid'>): string {
  return `${words[kind]} ${namespace}/${name}`;
}

export function listMissing({ missing }: Pick<BackupIndex, 'missing'>): string[] {
  return missing.map((one) => `${nameSubject(one)}: ${one.reason}`);
}
