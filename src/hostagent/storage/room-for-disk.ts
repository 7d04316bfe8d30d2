/** What a volume has to hold that is the disk of a virtual machine. */
export interface DiskRoom {
  readonly diskBytes: number;
  /** Beside it, as for the machine's memory. */
  readonly spareBytes?: number;
}

// The tables of ext4 take about 2 %; its journal and the firmware's variables come on top.
const overhead = 1.04;
const fixedBytes = 128 * 1024 ** 2;

/** The size of a file system in which a guest can fill its disk. */
export function roomForDisk({ diskBytes, spareBytes = 0 }: DiskRoom): number {
  return Math.ceil((diskBytes + spareBytes) * overhead) + fixedBytes;
}
