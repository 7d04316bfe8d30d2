// generated from crds/ceph-cluster.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A Ceph that the members run themselves: monitors, managers and metadata servers on up to three of them, and an OSD on each CephDisk. A StoragePool uses it with ceph.managed or cephfs.managed. It is taken down only when no pool uses it and all its CephDisks are deleted too. With the annotation muster.dev/force-removal set to "true", pools do not keep it.
 */
export interface CephCluster {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: CephClusterSpec;
  status?: CephClusterStatus | undefined;
}
/**
 * The Ceph that you want.
 */
export interface CephClusterSpec {
  /**
   * How many copies of all data it keeps once there are so many disks, each on another member once there are so many members with disks. It keeps fewer than it did only when this is lowered. Default: 3.
   */
  copies?: number | undefined;
  /**
   * Whether it has a CephFS, named "muster". One that was made stays. Default false.
   */
  fileSystem?: boolean | undefined;
  /**
   * The subnet in which Ceph's daemons are reached, such as 10.1.0.0/24. Default: at the address of each Member. Cannot be changed.
   */
  publicNetwork?: string | undefined;
  /**
   * The subnet in which OSDs copy data among themselves. Default: the public one. Cannot be changed.
   */
  clusterNetwork?: string | undefined;
  /**
   * Options of Ceph for all its daemons, such as osd_memory_target. A change starts them anew, one after the other, and goes no further than to the first that fails.
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface CephClusterStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Whether its monitors have ever answered. From then on it is never made anew.
   */
  founded?: boolean | undefined;
  /**
   * Set once it and all its disks are deleted, and no pool uses it. Members then erase what they have of it.
   */
  ending?: boolean | undefined;
  /**
   * Who is to run a monitor, a manager and a metadata server.
   */
  monitors?: CephClusterStatusMonitor[] | undefined;
  /**
   * The member that looks at Ceph as a whole, and gives it orders.
   */
  keeper?: string | undefined;
  /**
   * The daemon, such as osd.2, whose turn it is to start anew with other packages or options.
   */
  restart?: string | undefined;
  report?: CephClusterStatusReport | undefined;
  /**
   * Ready is True while it serves all data; Healthy while neither Ceph nor a member warns of anything; Redundant while it would go on without any one member; InUse while a pool or a disk needs it.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One such member.
 */
export interface CephClusterStatusMonitor {
  /**
   * The name of its daemons in Ceph.
   */
  name: string;
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * The IP address of the monitor.
   */
  address: string;
  /**
   * Since when the monitor is not in the quorum.
   */
  outSince?: string | undefined;
}
/**
 * What the keeper has last seen.
 */
export interface CephClusterStatusReport {
  /**
   * The member that has looked.
   */
  by: string;
  /**
   * Why it has had no answer. The rest is then what was seen before.
   */
  problem?: string | undefined;
  /**
   * An order that Ceph has not carried out.
   */
  refusal?: string | undefined;
  /**
   * The monitors that Ceph counts on.
   */
  monitors?: string[] | undefined;
  /**
   * Those of them that take part.
   */
  quorum?: string[] | undefined;
  /**
   * How many copies pools keep.
   */
  copies?: number | undefined;
  /**
   * What no two copies share.
   */
  failureDomain?: ('Member' | 'Disk') | undefined;
  /**
   * Clean: all copies are in their places. Moving: some are missing or on their way. Inactive: some data cannot be used.
   */
  data?: ('Clean' | 'Moving' | 'Inactive') | undefined;
  /**
   * How many copies of objects are missing or on their way.
   */
  misplaced?: number | undefined;
  /**
   * Whether the CephFS is served.
   */
  fileSystem?: boolean | undefined;
  /**
   * What "ceph health" says.
   */
  warnings?: string[] | undefined;
  /**
   * All OSDs that Ceph knows.
   */
  osds?: CephClusterStatusReportOsd[] | undefined;
}
/**
 * One OSD.
 */
export interface CephClusterStatusReportOsd {
  /**
   * Its number.
   */
  id: number;
  /**
   * Its uuid, which is the uid of its CephDisk.
   */
  uid: string;
  /**
   * New is one that has never been up.
   */
  state: 'New' | 'Up' | 'Down';
}
