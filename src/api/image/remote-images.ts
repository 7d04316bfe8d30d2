/** What `imageremotes/NAME/images` answers: what can be had of a remote at this moment. */
export interface RemoteImageList {
  readonly items: readonly RemoteImageEntry[];
}

/** The newest version of an image. */
export interface RemoteImageEntry {
  readonly aliases: readonly string[];
  /** By Debian's name, such as amd64. */
  readonly architecture: string;
  readonly version: string;
  readonly description: string;
  readonly digest: string;
  readonly sizeBytes: number;
}
