export type Chunks = AsyncIterable<Uint8Array>;

/** Backup storage: one level of directories that contain files. */
export interface BackupStore {
  listDirectories(signal: AbortSignal): Promise<readonly string[]>;
  listFiles(directory: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Writes the file atomically. */
  write(directory: string, file: string, chunks: Chunks, signal: AbortSignal): Promise<void>;
  /** Returns undefined if the file does not exist. */
  open(directory: string, file: string, signal: AbortSignal): Promise<Chunks | undefined>;
  /** Removes the directory too, with its last file. */
  remove(directory: string, file: string, signal: AbortSignal): Promise<void>;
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
