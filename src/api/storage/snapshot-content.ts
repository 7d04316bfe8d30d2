/** Of the answer of `snapshots/NAME/content`: how many bytes of it are the metadata, before the root file system. */
export const metadataBytesHeader = 'muster-metadata-bytes';

/**
 * On an Image that is the disk of an export: it has been through its templates for `create`, if it ever ran.
 * On a Snapshot: it is the temporary one of an export in progress.
 */
export const exportedAnnotation = 'muster.dev/exported';

/** Of the same answer: how many IDs the disk has reserved, if more than 65,536. */
export const idCountHeader = 'muster-id-count';

/** The same among the properties in its metadata, for the restore of a backup. */
export const idCountProperty = 'muster.id-count';
