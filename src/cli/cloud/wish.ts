export type LocalDriver = 'btrfs' | 'lvm' | 'zfs';
export const localDrivers: readonly LocalDriver[] = ['btrfs', 'lvm', 'zfs'];

/** What a person or a preseed wants added to the cloud. What is there already is not named, and stays as it is. */
export interface CloudWish {
  readonly local?: LocalWish | undefined;
  readonly ceph?: CephWish | undefined;
  readonly ovn?: OvnWish | undefined;
}

export interface DiskWish {
  readonly member: string;
  readonly path: string;
  /** Whether it may hold something, which is then lost. */
  readonly wipe: boolean;
}

export interface LocalWish {
  readonly driver: LocalDriver;
  /** A member without one keeps its part in a file. */
  readonly disks: readonly DiskWish[];
}

export interface CephWish {
  readonly disks: readonly DiskWish[];
  readonly fileSystem?: boolean | undefined;
  readonly publicNetwork?: string | undefined;
  readonly clusterNetwork?: string | undefined;
  readonly config?: Readonly<Record<string, string>> | undefined;
}

export interface OvnWish {
  /** By member. Without any, the way out is a bridge on each member that translates addresses. */
  readonly parents: ReadonlyMap<string, string>;
  readonly tunnelAddresses?: ReadonlyMap<string, string>;
  readonly ipv4Gateway?: string | undefined;
  readonly ipv4Range?: string | undefined;
  readonly ipv6Gateway?: string | undefined;
  readonly nameservers?: readonly string[] | undefined;
}

/** Of the objects that make up the cloud. */
export const cloudNames = {
  localPool: 'local-disk',
  remotePool: 'remote',
  filePool: 'remote-fs',
  uplink: 'uplink',
  network: 'default',
} as const;
