/** A response header of `snapshots/NAME/content`: the size of the metadata that precedes the root file system. */
export const metadataBytesHeader = 'muster-metadata-bytes';

/**
 * An annotation on an Image that holds the disk of an export: the image's `create` templates have already been applied,
 * if the instance ever ran. On a Snapshot: marks the temporary snapshot of an export in progress.
 */
export const exportedAnnotation = 'muster.dev/exported';

/** A response header of `snapshots/NAME/content`: the number of user IDs that the disk has reserved, if more than 65,536. */
export const idCountHeader = 'muster-id-count';

/** The image property that holds the disk's number of user IDs, for restoring a backup. */
export const idCountProperty = 'muster.id-count';
