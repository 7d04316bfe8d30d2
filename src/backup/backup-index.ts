import type { ImageSpec } from '../api/generated/image.ts';

export const labelFormat = 'muster-cluster-backup/1';

/** What a folder says of itself to anybody: it is written first, and once more when all else is checked. */
export interface BackupLabel {
  readonly format: typeof labelFormat;
  /** The name of the folder. */
  readonly id: string;
  readonly clusterId: string;
  /** The name of the BackupSchedule that has made it. */
  readonly schedule: string;
  readonly startedAt: string;
  readonly state: 'Complete' | 'Partial' | 'Unfinished';
  readonly isEncrypted: boolean;
  readonly sizeBytes?: number;
}

/** Digest and size are those before any encryption. */
export interface StoredFile {
  readonly file: string;
  readonly digest: string;
  readonly sizeBytes: number;
}

/** An object that has content outside of the store. */
export interface Subject {
  readonly kind: 'Image' | 'Instance' | 'StorageVolume';
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Its file is the content of an Image, as a disk in an export is. */
export interface BackupItem extends Pick<ImageSpec, 'type'>, StoredFile, Subject {
  readonly metadataBytes?: number | undefined;
}

export interface BackupIndex {
  /** What `muster backup store` writes. */
  readonly store: StoredFile;
  readonly items: readonly BackupItem[];
  /** What it should hold and does not. */
  readonly missing: readonly (Subject & { readonly reason: string })[];
}

const words = { Image: 'image', Instance: 'instance', StorageVolume: 'volume' } as const;

export function nameSubject({ kind, namespace, name }: Omit<Subject, 'uid'>): string {
  return `${words[kind]} ${namespace}/${name}`;
}

export function listMissing({ missing }: Pick<BackupIndex, 'missing'>): string[] {
  return missing.map((one) => `${nameSubject(one)}: ${one.reason}`);
}
