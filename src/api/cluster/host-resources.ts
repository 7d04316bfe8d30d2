/** The response of `members/NAME/resources`: the disks and interfaces available to pools, Ceph and uplinks. */
export interface HostResources {
  readonly disks: readonly HostDisk[];
  readonly interfaces: readonly HostInterface[];
  /** The versions of the installed programs. */
  readonly programs: Readonly<Partial<Record<HostProgram, string>>>;
}

export type HostProgram = 'btrfs' | 'ceph' | 'cephfs' | 'lvm' | 'ovn' | 'ovn-central' | 'rbd' | 'zfs';

export interface HostDisk {
  /** A path that is stable across reboots, if the disk has one. */
  readonly path: string;
  /** All paths of the disk, with the kernel's first. */
  readonly names: readonly string[];
  readonly sizeBytes: number;
  /** The transport, such as nvme, sata, usb or loop; "part" for a partition. */
  readonly type: string;
  readonly model: string;
  readonly serial: string;
  readonly isRemovable: boolean;
  /** False for a partition, a loop device or a device built from other disks. */
  readonly isWhole: boolean;
  /** The kernel name of the underlying disk. */
  readonly partOf?: string | undefined;
  /** Why the disk is unavailable, even for wiping. */
  readonly inUse?: string | undefined;
  /** The UUID of an OSD on the disk that this host does not run. */
  readonly osd?: string | undefined;
  /** The signature, such as ext4 or gpt. Absent if the disk is blank or in use. */
  readonly content?: string | undefined;
}

export interface HostInterface {
  readonly name: string;
  readonly isBridge: boolean;
  /** In CIDR notation. */
  readonly addresses: readonly string[];
  /** The bridge or bond that the interface belongs to. */
  readonly master?: string | undefined;
}

/** Returns the query of a DELETE on that subresource, which wipes a disk only if it is unchanged since the user saw it. */
export function buildDiskWipeQuery({
  path,
  serial,
  sizeBytes,
  content = '',
}: HostDisk): Record<string, string> {
  return { disk: path, serial, sizeBytes: String(sizeBytes), content };
}
