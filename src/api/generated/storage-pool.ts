// generated from crds/storage-pool.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A place for the disks of instances, on every member under the same name: one driver and its settings, and each member's own part where members differ. A member that is down gets its part when it is back.
 */
export interface StoragePool {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: StoragePoolSpec;
  status?: StoragePoolStatus | undefined;
}
/**
 * The pool that you want.
 */
export interface StoragePoolSpec {
  /**
   * What keeps the volumes. Local, each member its own: dir, btrfs, lvm, zfs. Remote, every member the same: ceph, cephfs. LXD's other drivers are known by name, and refused. Cannot be changed.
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
    | 'truenas';
  /**
   * For btrfs, lvm and zfs, on members that keep the pool in a file: how large that is made, such as 20GiB. Default: a fifth of what is free there, at least 5 and at most 30 GiB. A larger size grows the file and the pool, also in use; none shrinks. LXD: size.
   */
  size?: string | undefined;
  /**
   * For lvm, ceph and zfs.blockMode, where each volume is a disk: the size of one that names none. Default: 10GiB. Cannot be changed. LXD: volume.size.
   */
  volumeSize?: string | undefined;
  /**
   * Allows the use of a volume group, zpool or Ceph pool that is there already. What it holds is never touched, and it stays when this object goes. LXD: lvm.vg.force_reuse.
   */
  takeOver?: boolean | undefined;
  btrfs?: StoragePoolBtrfs | undefined;
  lvm?: StoragePoolLvm | undefined;
  zfs?: StoragePoolZfs | undefined;
  ceph?: StoragePoolCeph | undefined;
  cephfs?: StoragePoolCephfs | undefined;
  /**
   * A note for people.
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
   * A member without an entry in members waits for one, instead of taking the default place: a host that joins is then given its disk first. Default false.
   */
  waitsForEntries?: boolean | undefined;
  /**
   * What differs from member to member. A member without an entry uses the defaults.
   *
   * @maxItems 1000
   */
  members?: StoragePoolMember[] | undefined;
}
/**
 * For the driver btrfs. Cannot be changed.
 */
export interface StoragePoolBtrfs {
  /**
   * A pool in a file takes its whole size from the disk below at once, and so works on when that runs full, if it overwrites in place as ext4 and XFS do. Default: it takes room as it is written.
   */
  preallocate?: boolean | undefined;
}
/**
 * For the driver lvm. Cannot be changed.
 */
export interface StoragePoolLvm {
  /**
   * Thin, the default: volumes take what they hold, and copies are there at once. Thick: each volume and each snapshot takes its whole size. LXD: lvm.use_thinpool.
   */
  provisioning?: ('Thin' | 'Thick') | undefined;
  /**
   * The name of the thin pool in the volume group. Default: muster. LXD: lvm.thinpool_name.
   */
  thinPool?: string | undefined;
  /**
   * Of a thin pool that is made. Default: LVM decides. LXD: lvm.thinpool_metadata_size.
   */
  metadataSize?: string | undefined;
}
/**
 * For the driver zfs. Cannot be changed.
 */
export interface StoragePoolZfs {
  /**
   * The name of a zpool that is made. Default: muster- and the name of this object. LXD: zfs.pool_name.
   */
  poolName?: string | undefined;
  /**
   * Each volume is a zvol with ext4 and has a size, for programs that do not run well on ZFS itself. LXD: volume.zfs.block_mode.
   */
  blockMode?: boolean | undefined;
  /**
   * The largest block of a file. Small ones suit databases and virtual machines. Default: that of ZFS, 128KiB. With blockMode the block of a zvol, by default 16KiB. LXD: volume.zfs.blocksize.
   */
  recordSize?:
    ('4KiB' | '8KiB' | '16KiB' | '32KiB' | '64KiB' | '128KiB' | '256KiB' | '512KiB' | '1MiB') | undefined;
}
/**
 * For the driver ceph. Cannot be changed.
 */
export interface StoragePoolCeph {
  /**
   * The pool is in the CephCluster that the members run, and waits until that is ready.
   */
  managed?: boolean | undefined;
  /**
   * The file on each member that names the monitors. Default: /etc/ceph/ceph.conf. LXD: ceph.cluster_name.
   */
  configFile?: string | undefined;
  /**
   * Whose keyring each member has. Default: admin. LXD: ceph.user.name.
   */
  user?: string | undefined;
  /**
   * It is made, or with takeOver used. Default: the name of this object. LXD: ceph.osd.pool_name.
   */
  osdPool?: string | undefined;
  /**
   * Of an OSD pool that is made. Default: Ceph decides. LXD: ceph.osd.pg_num.
   */
  placementGroups?: number | undefined;
  /**
   * How many copies an OSD pool keeps that is made. Default: Ceph decides. LXD: ceph.osd.pool_size.
   */
  replicas?: number | undefined;
  /**
   * Another OSD pool, which is there already, for the data; it may be erasure-coded. LXD: ceph.osd.data_pool_name.
   */
  dataPool?: string | undefined;
  /**
   * What makes devices of the disks. Kernel: the module rbd. Userspace: qemu-storage-daemon, which is slower. Default: the kernel on members that have the module.
   */
  client?: ('Kernel' | 'Userspace') | undefined;
}
/**
 * For the driver cephfs. Cannot be changed.
 */
export interface StoragePoolCephfs {
  /**
   * The pool is in the CephCluster that the members run, and waits until that is ready.
   */
  managed?: boolean | undefined;
  /**
   * The file on each member that names the monitors. Default: /etc/ceph/ceph.conf. LXD: cephfs.cluster_name.
   */
  configFile?: string | undefined;
  /**
   * Whose keyring each member has. Default: admin. LXD: cephfs.user.name.
   */
  user?: string | undefined;
  /**
   * One that is there. Default: Ceph's default one. LXD: the first part of cephfs.path.
   */
  fileSystem?: string | undefined;
  /**
   * An empty or absent folder in it, in a folder that is there. Default: / and the name of this object. LXD: the rest of cephfs.path.
   */
  path?: string | undefined;
}
/**
 * One member's part.
 */
export interface StoragePoolMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * What the member's part lies on. dir: the absolute path of an empty or absent folder; default a folder of the member's data directory. btrfs: such a folder on btrfs, a disk (/dev/...) that holds nothing, which is formatted, or a file (....img) that is made; default such a file in the member's data directory. lvm and zfs: such a disk or file, or with takeOver the name of a volume group or dataset. It cannot be changed once the member has its part. LXD: source.
   */
  source?: string | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface StoragePoolStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Of a pool that all members share: the one that makes it, tidies it and deletes it. Set by the controller.
   */
  keeper?: string | undefined;
  /**
   * Whether a shared pool has been made. From then on no member makes it anew.
   */
  made?: boolean | undefined;
  /**
   * The pool on each member. Each entry is written by that member.
   */
  members?: StoragePoolStatusMember[] | undefined;
  /**
   * Ready is True when every member that is online has Created its part; InUse while an instance or a profile names the pool. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One member's part.
 */
export interface StoragePoolStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Pending: being made. Created: usable. Errored: it could not be made; tried again. Unavailable: it was made, and its disk is not there, fails or does not answer; nothing is made anew, and it is used again once the disk is back. Deleting: being taken down.
   */
  state: 'Created' | 'Pending' | 'Errored' | 'Unavailable' | 'Deleting';
  /**
   * The metadata.generation that the member has carried out, or tried to.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong or is being waited for, in one sentence.
   */
  message?: string | undefined;
  /**
   * Where it really is.
   */
  source?: string | undefined;
  /**
   * The size of what it lies on, in bytes.
   */
  totalBytes?: number | undefined;
  /**
   * How much of that is taken, in bytes.
   */
  usedBytes?: number | undefined;
  /**
   * How much of the metadata of a thin pool is taken.
   */
  metadataPercent?: number | undefined;
  /**
   * The last check of all its data, in the words of its tools.
   */
  scrub?: string | undefined;
  /**
   * What needs a person, the gravest first. The pool is used all the same, and its condition Healthy is False.
   */
  warnings?: StoragePoolStatusMemberWarning[] | undefined;
}
/**
 * One warning.
 */
export interface StoragePoolStatusMemberWarning {
  /**
   * Faulty: its tools tell of errors or of a missing disk. DiskFailing: SMART says so. MetadataNearlyFull and NearlyFull: 85 % are taken.
   */
  reason: 'Faulty' | 'DiskFailing' | 'MetadataNearlyFull' | 'NearlyFull';
  /**
   * What is wrong and what helps, in one sentence.
   */
  message: string;
}
