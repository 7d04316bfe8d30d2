/** The space that a VM's volume must provide. */
export interface DiskSpace {
  readonly diskBytes: number;
  /** Space in addition to the disk, such as for saved memory. */
  readonly spareBytes?: number;
}

// ext4's tables take about 2%. Its journal and the firmware's variables are in addition to that.
const overhead = 1.04;
const fixedBytes = 128 * 1024 ** 2;

/** The size of a file system in which a guest can fill its disk. */
export function fileSystemSizeForDiskFile({ diskBytes, spareBytes = 0 }: DiskSpace): number {
  return Math.ceil((diskBytes + spareBytes) * overhead) + fixedBytes;
}

/** The size of the file system of a volume whose disk is raw. */
export function fileSystemSizeForRawDisk({ spareBytes = 0 }: DiskSpace): number {
  return fileSystemSizeForDiskFile({ diskBytes: 0, spareBytes });
}
