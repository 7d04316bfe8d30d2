// generated from crds/storage-pool.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Storage for instance disks and volumes, with the same name on every member: a driver, its settings, and member-specific settings. On a member that is down, the pool is created when the member is back.
 */
export interface StoragePool {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: StoragePoolSpec;
  status?: StoragePoolStatus | undefined;
}
/**
 * The desired pool.
 */
export interface StoragePoolSpec {
  /**
   * The storage driver. Local to each member: dir, btrfs, lvm, zfs. Shared by all members: ceph, cephfs, nfs. LXD's other drivers are recognized and refused. Cannot be changed.
   */
  driver:
    | 'dir'
    | 'btrfs'
    | 'lvm'
    | 'zfs'
    | 'ceph'
    | 'cephfs'
    | 'cephobject'
    | 'linstor'
    | 'powerflex'
    | 'powerstore'
    | 'pure'
    | 'alletra'
    | 'truenas'
    | 'nfs';
  /**
   * For btrfs, lvm and zfs in a loop file: the size of the file, such as 20GiB. Default: a fifth of the free space, at least 5 and at most 30 GiB. A larger size grows the file and the pool, even while in use; a pool never shrinks. LXD: size.
   */
  size?: string | undefined;
  /**
   * For lvm, ceph, nfs and zfs.blockMode, where each volume is a block device: the default volume size. Default: 10GiB. Cannot be changed. LXD: volume.size.
   */
  volumeSize?: string | undefined;
  /**
   * Limits how fast rsync sends the files of each instance or volume from this pool to another member or pool. VM disks and the native streams of drivers are not limited. Default 0, no limit. LXD: rsync.bwlimit.
   */
  rsyncKiBPerSecond?: number | undefined;
  /**
   * Allows the use of an existing volume group, zpool or Ceph pool. Its existing content is never changed, and it is kept when this object is deleted. LXD: lvm.vg.force_reuse.
   */
  takeOver?: boolean | undefined;
  dir?: StoragePoolDir | undefined;
  btrfs?: StoragePoolBtrfs | undefined;
  lvm?: StoragePoolLvm | undefined;
  zfs?: StoragePoolZfs | undefined;
  ceph?: StoragePoolCeph | undefined;
  cephfs?: StoragePoolCephfs | undefined;
  nfs?: StoragePoolNfs | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * Free-form keys for your own use; each starts with "user.".
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * A member without an entry in members waits for one instead of using the default source, so that a joining host can be given its disk first. Default false.
   */
  waitsForEntries?: boolean | undefined;
  /**
   * Member-specific settings. A member without an entry uses the defaults.
   *
   * @maxItems 1000
   */
  members?: StoragePoolMember[] | undefined;
}
/**
 * For the driver dir.
 */
export interface StoragePoolDir {
  /**
   * Accepts the size of a disk without enforcing it if the file system has no project quotas, as LXD does. Pools that are created through LXD's API have it. A namespace with a storage quota cannot use such a pool. Default false: such a disk is not created.
   */
  optionalQuotas?: boolean | undefined;
  /**
   * A source in members must already exist, and stays when the pool is deleted. With false, a missing directory is created, even where a disk should be mounted. Default true.
   */
  requiresSource?: boolean | undefined;
}
/**
 * For the driver btrfs.
 */
export interface StoragePoolBtrfs {
  /**
   * Allocates the whole loop file up front, so that the pool keeps working when the underlying disk fills up, provided that its file system overwrites in place, as ext4 and XFS do. A change applies at the next mount. With false, the file is sparse, and a full disk makes the pool read-only. Default true.
   */
  preallocate?: boolean | undefined;
}
/**
 * For the driver lvm. Cannot be changed.
 */
export interface StoragePoolLvm {
  /**
   * Thin, the default: volumes use only the space of their data, and copies are instant. Thick: each volume and snapshot uses its whole size. LXD: lvm.use_thinpool.
   */
  provisioning?: ('Thin' | 'Thick') | undefined;
  /**
   * The name of the thin pool in the volume group. Default: muster. LXD: lvm.thinpool_name.
   */
  thinPool?: string | undefined;
  /**
   * The metadata size of a new thin pool. Default: chosen by LVM. LXD: lvm.thinpool_metadata_size.
   */
  metadataSize?: string | undefined;
}
/**
 * For the driver zfs. Cannot be changed.
 */
export interface StoragePoolZfs {
  /**
   * The name of a new zpool. Default: muster- followed by the name of this object. LXD: zfs.pool_name.
   */
  poolName?: string | undefined;
  /**
   * Each volume is a zvol with ext4 and has a size, for programs that do not run well on ZFS itself. LXD: volume.zfs.block_mode.
   */
  blockMode?: boolean | undefined;
  /**
   * The ZFS record size. Small values suit databases and virtual machines. Default: that of ZFS, 128KiB. With blockMode, the zvol block size, by default 16KiB. LXD: volume.zfs.blocksize.
   */
  recordSize?:
    ('4KiB' | '8KiB' | '16KiB' | '32KiB' | '64KiB' | '128KiB' | '256KiB' | '512KiB' | '1MiB') | undefined;
}
/**
 * For the driver ceph. Cannot be changed.
 */
export interface StoragePoolCeph {
  /**
   * Uses the CephCluster that the members run. The pool waits until it is ready.
   */
  managed?: boolean | undefined;
  /**
   * The Ceph configuration file on each member. Default: /etc/ceph/ceph.conf. LXD: ceph.cluster_name.
   */
  configFile?: string | undefined;
  /**
   * The Ceph user whose keyring each member has. Default: admin. LXD: ceph.user.name.
   */
  user?: string | undefined;
  /**
   * The OSD pool to create, or with takeOver to reuse. Default: the name of this object. LXD: ceph.osd.pool_name.
   */
  osdPool?: string | undefined;
  /**
   * The number of placement groups of a new OSD pool. Default: chosen by Ceph. LXD: ceph.osd.pg_num.
   */
  placementGroups?: number | undefined;
  /**
   * The number of replicas of a new OSD pool. Default: chosen by Ceph. LXD: ceph.osd.pool_size.
   */
  replicas?: number | undefined;
  /**
   * An existing OSD pool for the data, which may be erasure-coded. LXD: ceph.osd.data_pool_name.
   */
  dataPool?: string | undefined;
  /**
   * How RBD images are mapped. Kernel: the module rbd. Userspace: qemu-storage-daemon, which is slower. Default: the kernel on members that have the module.
   */
  client?: ('Kernel' | 'Userspace') | undefined;
}
/**
 * For the driver cephfs. Cannot be changed.
 */
export interface StoragePoolCephfs {
  /**
   * Uses the CephCluster that the members run. The pool waits until it is ready.
   */
  managed?: boolean | undefined;
  /**
   * The Ceph configuration file on each member. Default: /etc/ceph/ceph.conf. LXD: cephfs.cluster_name.
   */
  configFile?: string | undefined;
  /**
   * The Ceph user whose keyring each member has. Default: admin. LXD: cephfs.user.name.
   */
  user?: string | undefined;
  /**
   * An existing CephFS. Default: Ceph's default file system. LXD: the first part of cephfs.path.
   */
  fileSystem?: string | undefined;
  /**
   * An empty or new directory in the file system, whose parent exists. Default: / followed by the name of this object. LXD: the rest of cephfs.path.
   */
  path?: string | undefined;
}
/**
 * For the driver nfs. Cannot be changed.
 */
export interface StoragePoolNfs {
  /**
   * The host name or IP address of a server with NFS 4.1 or later.
   */
  server: string;
  /**
   * The export, or an existing directory in it. The pool is a new subdirectory, and other content is never changed.
   */
  path: string;
  /**
   * Mount options as in nfs(5), from this list: vers=4.1, vers=4.2, port=N, nconnect=N, rsize=N, wsize=N, timeo=N, retrans=N and noresvport. The mount is always hard, with locks on the server.
   *
   * @maxItems 8
   */
  mountOptions?: string[] | undefined;
}
/**
 * The state on one member.
 */
export interface StoragePoolMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * The pool's storage on this member. dir: the absolute path of an empty or new directory; by default in the data directory. btrfs: such a directory on btrfs, an empty disk (/dev/...), which is formatted, or a new loop file (....img); by default a loop file in the data directory. lvm and zfs: such a disk or file, or with takeOver the name of a volume group or dataset. It cannot be changed once the pool exists on the member. LXD: source.
   */
  source?: string | undefined;
  /**
   * Overrides spec.size on this member, which needs a loop file. It cannot be less than the file has. LXD: size, with --target.
   */
  size?: string | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface StoragePoolStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * For a shared pool: the member that creates, cleans up and deletes it. Set by the controller.
   */
  keeper?: string | undefined;
  /**
   * Internal. Whether a shared pool has been created. From then on, no member recreates it.
   */
  made?: boolean | undefined;
  /**
   * The pool on each member. Each entry is written by that member.
   */
  members?: StoragePoolStatusMember[] | undefined;
  /**
   * Ready is True when every online member reports Created. InUse is True while an instance or a profile refers to the pool.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The state on one member.
 */
export interface StoragePoolStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Pending: being created. Created: usable. Errored: creation failed, and will be retried. Unavailable: the pool's disk is missing, failing or not responding; the pool is not recreated, and is used again once the disk is back. Deleting: being removed.
   */
  state: 'Created' | 'Pending' | 'Errored' | 'Unavailable' | 'Deleting';
  /**
   * The metadata.generation that the member has applied, or tried to apply.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong, or what the member is waiting for.
   */
  message?: string | undefined;
  /**
   * The actual source.
   */
  source?: string | undefined;
  /**
   * The size of the underlying storage, in bytes.
   */
  totalBytes?: number | undefined;
  /**
   * Less than a tenth is available, so an erasure needs a purge, and running instances may displace trash items.
   */
  shortOfSpace?: boolean | undefined;
  /**
   * The used space, in bytes.
   */
  usedBytes?: number | undefined;
  /**
   * The used share of a thin pool's metadata.
   */
  metadataPercent?: number | undefined;
  /**
   * Whether dm-crypt, ZFS or fscrypt encrypts the pool. Plain means that at least one disk is not encrypted. A pool on other hosts, such as on NFS or Ceph, is Unknown.
   */
  encryption?: ('Encrypted' | 'Plain' | 'Unknown') | undefined;
  /**
   * The result of the last scrub, as the driver's tools report it.
   */
  scrub?: string | undefined;
  /**
   * Problems that need an operator, the most severe first. The pool is still used, and its Healthy condition is False.
   */
  warnings?: StoragePoolStatusMemberWarning[] | undefined;
}
/**
 * One warning.
 */
export interface StoragePoolStatusMemberWarning {
  /**
   * Faulty: the driver's tools report errors or a missing disk. DiskFailing: SMART reports a failing disk. MetadataNearlyFull and NearlyFull: 85 % is used.
   */
  reason: 'Faulty' | 'DiskFailing' | 'MetadataNearlyFull' | 'NearlyFull';
  /**
   * What is wrong, and how to fix it.
   */
  message: string;
}
