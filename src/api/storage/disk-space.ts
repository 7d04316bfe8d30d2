/** The usage of a container's root disk, as reported in its `state`. */
export interface DiskSpace {
  readonly usedBytes: number;
  /** What the container can still write, which the pool's free space also limits. */
  readonly availableBytes: number;
  /** The disk's limit or, without one, its usage plus the pool's free space. */
  readonly sizeBytes: number;
}

/**
 * A condition of an Instance or a StorageVolume that was restored or resized, and whose files leave no space within its size.
 * It is absent otherwise. It is also the reason of the restore that fails for that.
 */
export const overSizeCondition = 'OverSize';
