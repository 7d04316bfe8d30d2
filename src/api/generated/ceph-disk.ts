// generated from crds/ceph-disk.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A disk of a member that holds data of the CephCluster. It has to be empty, and is formatted once. When the object is deleted, its data goes to other disks first, and then the disk is made empty. With the annotation muster.dev/force-removal set to "true" it does not wait for that, and data that only it has is lost.
 */
export interface CephDisk {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: CephDiskSpec;
  status?: CephDiskStatus | undefined;
}
/**
 * Which disk.
 */
export interface CephDiskSpec {
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * The disk or partition, best by a name in /dev/disk/by-id. Cannot be changed.
   */
  path: string;
}
/**
 * What the members and the controllers report.
 */
export interface CephDiskStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Its number in Ceph, once it has been up. From then on no disk is formatted for it.
   */
  osd?: number | undefined;
  /**
   * Ready is True while its OSD is up.
   */
  conditions?: Condition[] | undefined;
}
