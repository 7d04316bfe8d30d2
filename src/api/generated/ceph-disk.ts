// generated from crds/ceph-disk.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A member's disk that stores data of the CephCluster. It must be empty, and is formatted once. When the object is deleted, its data first moves to other disks, and then the disk is wiped. With the annotation muster.dev/force-removal set to "true", deletion does not wait, and data without another copy is lost.
 */
export interface CephDisk {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: CephDiskSpec;
  status?: CephDiskStatus | undefined;
}
/**
 * The disk to use.
 */
export interface CephDiskSpec {
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * The disk, partition or open LUKS device, preferably by its name in /dev/disk/by-id. Cannot be changed.
   */
  path: string;
}
/**
 * What the members and the controllers report.
 */
export interface CephDiskStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The OSD number, once the OSD has been up. From then on, no disk is formatted for this object.
   */
  osd?: number | undefined;
  /**
   * Ready is True while its OSD is up.
   */
  conditions?: Condition[] | undefined;
}
