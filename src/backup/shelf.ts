export type Chunks = AsyncIterable<Uint8Array>;

/** Where backups lie: folders with files in them, and nothing deeper. */
export interface Shelf {
  listFolders(signal: AbortSignal): Promise<readonly string[]>;
  listFiles(folder: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Under its name the file is there whole or not at all. */
  write(folder: string, file: string, chunks: Chunks, signal: AbortSignal): Promise<void>;
  /** Undefined when there is no such file. */
  open(folder: string, file: string, signal: AbortSignal): Promise<Chunks | undefined>;
  /** The folder goes with its last file. */
  remove(folder: string, file: string, signal: AbortSignal): Promise<void>;
}

export interface BucketAccess {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Of temporary credentials. Empty counts as absent. */
  readonly sessionToken?: string;
  readonly region?: string | undefined;
}

export function isBucket(place: string): boolean {
  return /^https?:\/\//.test(place);
}
