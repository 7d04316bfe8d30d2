import { type Capture, type Consistency, findInconsistency } from '../api/capture/consistency.ts';
import type { Image, ImageSpec } from '../api/generated/image.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { sha256Hex } from '../base/sha256-hex.ts';

/** A Full backup has a file for each disk. An Incremental one keeps them in a restic repository. */
export const backupHeaderFormats = {
  Full: 'muster-cluster-backup/1',
  Incremental: 'muster-cluster-backup/2',
  /** An Incremental backup that has a disk in pieces. */
  Pieces: 'muster-cluster-backup/3',
  /** An Incremental backup that has `moreRepositories`. */
  Spread: 'muster-cluster-backup/4',
} as const;

/** A backup's unencrypted summary. It is written first, and again after the backup is verified. */
export interface BackupHeader {
  readonly format: (typeof backupHeaderFormats)[keyof typeof backupHeaderFormats];
  /** The name of the backup's directory. */
  readonly id: string;
  readonly clusterId: string;
  /** The name of the BackupSchedule that created the backup. */
  readonly schedule: string;
  readonly startedAt: string;
  readonly state: 'Complete' | 'Partial' | 'Unfinished';
  readonly isEncrypted: boolean;
  readonly sizeBytes?: number;
  /** For an Incremental backup: the directory of its repository, and how many bytes it added there. */
  readonly repository?: string | undefined;
  readonly addedBytes?: number | undefined;
  /** The repositories of the disks that `repository` has no room for. The store and the images are always in that one. */
  readonly moreRepositories?: readonly string[] | undefined;
  /** The restic snapshots of its images. Later backups use them too, so they may outlast the backup of their tag. */
  readonly imageSnapshots?: readonly string[] | undefined;
  /** Which of the 50 subsets of each restic repository's data was read back and verified during this backup. */
  readonly checkedPart?: number | undefined;
  /** The backup's schedule selects namespaces or labels, so the backup does not contain every disk. */
  readonly isSelective?: true | undefined;
  /** That of its worst disk. Absent in a backup of an earlier release, or without disks. */
  readonly consistency?: Consistency | undefined;
}

/** The digest and size are those of the unencrypted content. */
export interface StoredFile {
  readonly file: string;
  /** Absent for a disk in pieces, which is never read whole. The ID of its restic snapshot is a SHA-256 over its content. */
  readonly digest?: string | undefined;
  readonly sizeBytes: number;
  /** Present if `file` is in a snapshot of restic, instead of the backup's directory. */
  readonly restic?: {
    readonly repository: string;
    readonly snapshot: string;
    readonly addedBytes: number;
    /** The metadata that precedes a disk's tarball, in base64. It is kept here so that restic has a plain tarball. */
    readonly head?: string | undefined;
    /** Present if `file` is a directory, whose files form the tarball in the order of their names. */
    readonly pieces?: {
      /** Of the pieces as they were read from the disk, followed by `head`. */
      readonly crc32: number;
      /** How much of them this backup has read. */
      readonly readBytes: number;
    };
  };
}

/** An object that has content outside the store. */
export interface BackupSubject {
  readonly kind: 'Image' | 'Instance' | 'StorageVolume';
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A backed-up disk or image. Its file has the format of an Image's content. */
export interface BackupItem extends Pick<ImageSpec, 'type'>, StoredFile, BackupSubject {
  readonly metadataBytes?: number | undefined;
  /** The object as it was when its disk was captured. Backups of release 0.2 have the object only in their copy of the store. */
  readonly object?: Image | Instance | StorageVolume | undefined;
  readonly capture?: Capture | undefined;
}

export interface BackupIndex {
  /** The store's archive, as `muster backup store` writes it. */
  readonly store: StoredFile;
  readonly items: readonly BackupItem[];
  /** What the backup should contain but does not. */
  readonly missing: readonly MissingItem[];
}

export interface MissingItem extends BackupSubject {
  readonly reason: string;
  /** Where the disk would have gone, and where the next backup finds its earlier data. */
  readonly repository?: string | undefined;
}

/** Whether this is a valid repository name. A backup's damaged summary file may contain an invalid one. */
export function isRepositoryName(name: unknown): name is string {
  return typeof name === 'string' && /^[a-z][a-z\d-]*\.restic$/.test(name);
}

export function listRepositories(label: BackupHeader | undefined): readonly string[] {
  return [label?.repository, label?.moreRepositories].flat().filter(isRepositoryName);
}

/** The index has the checksum of all content, so two copies of a backup are the same if this is. */
export function digestIndex(index: BackupIndex): string {
  return sha256Hex(JSON.stringify(index));
}

const words = { Image: 'image', Instance: 'instance', StorageVolume: 'volume' } as const;

export function nameSubject({ kind, namespace, name }: Omit<BackupSubject, 'uid'>): string {
  return `${words[kind]} ${namespace}/${name}`;
}

/** Returns the file name of a disk or image in a restic snapshot. */
export function nameResticFile(
  { kind, namespace, name }: Omit<BackupSubject, 'uid'>,
  ending = '.tar',
): string {
  return `${words[kind]}.${namespace}.${name}${kind === 'Image' ? '' : ending}`;
}

/** Lists what the backup has no sound copy of. With any entry, the backup is partial. */
export function listMissingBackupItems({ items, missing }: Pick<BackupIndex, 'items' | 'missing'>): string[] {
  const saved = new Set(items.map(nameSubject));
  return [
    ...missing.map((one) => `${nameSubject(one)}: ${one.reason}`),
    ...items.flatMap((one) => {
      const flaw = findInconsistency(one.capture) ?? findSeparateVolume(one, saved);
      return flaw === undefined ? [] : `a sound copy of ${nameSubject(one)}: ${flaw}`;
    }),
  ];
}

/** A stopped instance writes nothing, so its disks match whenever each is taken. */
function findSeparateVolume(
  { namespace, object, capture }: BackupItem,
  saved: ReadonlySet<string>,
): string | undefined {
  const status = object?.status ?? {};
  if ('state' in status && status.state === 'Stopped') return undefined;
  const volume = capture?.missingVolumes?.find((name) =>
    saved.has(nameSubject({ kind: 'StorageVolume', namespace, name })),
  );
  return (
    volume &&
    `its volume ${volume} was taken at another instant; attach it read-only, or keep its writers (at most 8) on its member`
  );
}
