/** The response of `imageremotes/NAME/images`: the images that a remote currently offers. */
export interface RemoteImageList {
  readonly items: readonly RemoteImageEntry[];
}

/** The newest version of an image. */
export interface RemoteImageEntry {
  readonly aliases: readonly string[];
  /** Debian's name of the architecture, such as amd64. */
  readonly architecture: string;
  readonly version: string;
  readonly description: string;
  readonly digest: string;
  readonly sizeBytes: number;
}
