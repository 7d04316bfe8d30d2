export type Chunks = AsyncIterable<Uint8Array>;

/** The bytes from `start` up to `end`, which is exclusive, or to the end of the file. */
export interface ByteRange {
  readonly start: number;
  readonly end?: number | undefined;
}

export interface TreeFile {
  /** The file's path, relative to the listed directory. */
  readonly path: string;
  readonly sizeBytes: number;
}

/** Backup storage. A `directory` is a relative path, which may have several components. */
export interface BackupStore {
  /** Lists the top level. */
  listDirectories(signal: AbortSignal): Promise<readonly string[]>;
  /** Lists the files at any depth. A directory that does not exist has none. */
  listTree(directory: string, signal: AbortSignal): Promise<readonly TreeFile[]>;
  /** Writes the file atomically. */
  write(directory: string, file: string, chunks: Chunks, signal: AbortSignal): Promise<void>;
  /** Returns undefined if the file does not exist. */
  open(directory: string, file: string, signal: AbortSignal, range?: ByteRange): Promise<Chunks | undefined>;
  /** Removes the directories too, with their last file. */
  remove(directory: string, file: string, signal: AbortSignal): Promise<void>;
  /**
   * Returns the stored file's SHA-256 without using a cache, if possible. Only for storage whose `open` may read from a cache.
   */
  readonly hash?: (directory: string, file: string, signal: AbortSignal) => Promise<string | undefined>;
  /** Absent if the storage does not report its free space. */
  readonly measureFreeBytes?: () => Promise<number>;
  /** Whether a directory is on another host. Absent for a bucket, which always is. */
  readonly isRemote?: () => Promise<boolean>;
  /** Only a bucket has versions. */
  readonly versions?: VersionedStore;
}

export interface VersionRef {
  /** Relative to the destination. */
  readonly path: string;
  readonly versionId: string;
}

export interface FileVersion extends VersionRef, TreeFile {
  /** False if the file has been deleted or overwritten since. */
  readonly isCurrent: boolean;
  /** By the server's clock. */
  readonly writtenMs: number;
}

export interface VersionedStore {
  list(directory: string, signal: AbortSignal): Promise<readonly FileVersion[]>;
  open(version: VersionRef, signal: AbortSignal, range?: ByteRange): Promise<Chunks | undefined>;
  /** Returns the server's time. */
  requireObjectLock(signal: AbortSignal): Promise<number>;
  /** Locks a version in compliance mode until a whole second. Returns the end of its lock, as read back, which may be later. */
  lock(version: VersionRef, untilMs: number, signal: AbortSignal): Promise<number>;
  /** Returns the end of a version's lock in compliance mode, or 0 if it has none or does not exist. */
  readLock(version: VersionRef, signal: AbortSignal): Promise<number>;
}

export interface BucketAccess {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Set for temporary credentials. Empty counts as absent. */
  readonly sessionToken?: string;
  readonly region?: string | undefined;
}

export function isBucket(place: string): boolean {
  return /^https?:\/\//.test(place);
}
