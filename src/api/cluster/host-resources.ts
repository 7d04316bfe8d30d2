/** What `members/NAME/resources` answers: what a host has that pools, Ceph and uplinks could take. */
export interface HostResources {
  readonly disks: readonly HostDisk[];
  readonly interfaces: readonly HostInterface[];
  /** Versions of those that are installed. */
  readonly programs: Readonly<Partial<Record<HostProgram, string>>>;
}

export type HostProgram = 'btrfs' | 'ceph' | 'cephfs' | 'lvm' | 'ovn' | 'ovn-central' | 'rbd' | 'zfs';

export interface HostDisk {
  /** The name that outlasts a reboot, where it has one. */
  readonly path: string;
  /** All its names, the kernel's first. */
  readonly names: readonly string[];
  readonly sizeBytes: number;
  /** How it is attached, such as nvme, sata, usb or loop; "part" for a partition. */
  readonly type: string;
  readonly model: string;
  readonly serial: string;
  readonly isRemovable: boolean;
  /** False for a partition, a loop device and what is made of other disks. */
  readonly isWhole: boolean;
  /** The kernel's name of the disk that it lies on. */
  readonly partOf?: string | undefined;
  /** Why it cannot be had, not even by wiping it. */
  readonly inUse?: string | undefined;
  /** The uuid of the OSD that it holds, where this host does not run that. */
  readonly osd?: string | undefined;
  /** In one word, such as ext4 or gpt; absent for what is blank or in use. */
  readonly content?: string | undefined;
}

export interface HostInterface {
  readonly name: string;
  readonly isBridge: boolean;
  /** With the lengths of their prefixes. */
  readonly addresses: readonly string[];
  /** The bridge or bond whose port it is. */
  readonly master?: string | undefined;
}

/** The query of a DELETE there, which wipes one disk, and only if that is still as somebody has seen it. */
export function describeWipe({ path, serial, sizeBytes, content = '' }: HostDisk): Record<string, string> {
  return { disk: path, serial, sizeBytes: String(sizeBytes), content };
}
