// generated from crds/ceph-cluster.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A Ceph cluster that the members run: monitors, managers and metadata servers on up to three members, and an OSD on each CephDisk. A StoragePool uses it with ceph.managed or cephfs.managed. It is removed only when no pool uses it and all its CephDisks are deleted. With the annotation muster.dev/force-removal set to "true", pools do not block its removal.
 */
export interface CephCluster {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: CephClusterSpec;
  status?: CephClusterStatus | undefined;
}
/**
 * The desired Ceph configuration.
 */
export interface CephClusterSpec {
  /**
   * The number of copies of all data, once there are that many disks. Copies are on different members once that many members have disks. The actual number decreases only when this is lowered. Default: 3.
   */
  copies?: number | undefined;
  /**
   * Whether to create a CephFS named "muster". An existing one is never removed. Default false.
   */
  fileSystem?: boolean | undefined;
  /**
   * The subnet on which Ceph's daemons listen, such as 10.1.0.0/24. Default: the address of each Member. Cannot be changed.
   */
  publicNetwork?: string | undefined;
  /**
   * The subnet for replication between OSDs. Default: the public one. Cannot be changed.
   */
  clusterNetwork?: string | undefined;
  /**
   * Ceph options for all daemons, such as osd_memory_target. A change restarts the daemons one at a time, and stops at the first that fails.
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
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Internal. Whether the monitors have ever answered. From then on, Ceph is never bootstrapped again.
   */
  founded?: boolean | undefined;
  /**
   * Internal. Set once the CephCluster and all its disks are deleted, and no pool uses it. Members then erase its data.
   */
  ending?: boolean | undefined;
  /**
   * The members that should run a monitor, a manager and a metadata server.
   */
  monitors?: CephClusterStatusMonitor[] | undefined;
  /**
   * True while a member is late after all hosts were off. Ceph's data is not moved meanwhile.
   */
  awaitsMembers?: boolean | undefined;
  /**
   * The member that monitors and administers Ceph as a whole.
   */
  keeper?: string | undefined;
  /**
   * Internal. The daemon, such as osd.2, that restarts next to pick up new packages or options.
   */
  restart?: string | undefined;
  report?: CephClusterStatusReport | undefined;
  /**
   * Ready is True while all data is available; Healthy while neither Ceph nor a member reports a warning; Redundant while it would survive the loss of any one member; InUse while a pool or a disk needs it.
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
   * Since when the monitor has been out of the quorum.
   */
  outSince?: string | undefined;
}
/**
 * The keeper's latest observation.
 */
export interface CephClusterStatusReport {
  /**
   * The member that made the observation.
   */
  by: string;
  /**
   * Why Ceph did not respond. The other fields are then from the previous observation.
   */
  problem?: string | undefined;
  /**
   * Internal. Ceph's noout flag is set for awaitsMembers, and not by an operator.
   */
  ownsNoout?: boolean | undefined;
  /**
   * A command that Ceph refused.
   */
  refusal?: string | undefined;
  /**
   * The monitors in Ceph's monitor map.
   */
  monitors?: string[] | undefined;
  /**
   * The monitors that are in the quorum.
   */
  quorum?: string[] | undefined;
  /**
   * The number of copies that pools keep.
   */
  copies?: number | undefined;
  /**
   * The failure domain: no two copies share one.
   */
  failureDomain?: ('Member' | 'Disk') | undefined;
  /**
   * Clean: all copies are in place. Moving: some are missing or being moved. Inactive: some data is unavailable.
   */
  data?: ('Clean' | 'Moving' | 'Inactive') | undefined;
  /**
   * The number of object copies that are missing or being moved.
   */
  misplaced?: number | undefined;
  /**
   * Whether the CephFS is available.
   */
  fileSystem?: boolean | undefined;
  /**
   * The output of "ceph health".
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
   * The state of the OSD. New means that it has never been up.
   */
  state: 'New' | 'Up' | 'Down';
}
