export type LocalDriver = 'btrfs' | 'lvm' | 'zfs';
export const localDrivers: readonly LocalDriver[] = ['btrfs', 'lvm', 'zfs'];

/** What the prompts or a preseed add to the cloud. Existing parts are not listed and stay unchanged. */
export interface CloudSetup {
  readonly local?: LocalSetup | undefined;
  readonly ceph?: CephSetup | undefined;
  readonly ovn?: OvnSetup | undefined;
}

export interface DiskSetup {
  readonly member: string;
  readonly path: string;
  /** Whether existing data on the disk may be erased. */
  readonly wipe: boolean;
}

export interface LocalSetup {
  readonly driver: LocalDriver;
  /** A member without a disk keeps its pool in a file. */
  readonly disks: readonly DiskSetup[];
}

export interface CephSetup {
  readonly disks: readonly DiskSetup[];
  readonly fileSystem?: boolean | undefined;
  readonly publicNetwork?: string | undefined;
  readonly clusterNetwork?: string | undefined;
  readonly config?: Readonly<Record<string, string>> | undefined;
}

export interface OvnSetup {
  /** The uplink interface of each member, by member name. If the map is empty, the uplink is a NAT bridge on each member. */
  readonly parents: ReadonlyMap<string, string>;
  readonly tunnelAddresses?: ReadonlyMap<string, string>;
  readonly ipv4Gateway?: string | undefined;
  readonly ipv4Range?: string | undefined;
  readonly ipv6Gateway?: string | undefined;
  readonly nameservers?: readonly string[] | undefined;
}
