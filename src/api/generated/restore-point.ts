// generated from crds/restore-point.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { InstanceStatusStandbyCopyCapture } from './instance.ts';

/**
 * The instances and volumes of one namespace in one finished cluster backup. The cluster creates it, and deletes it with the backup or its schedule; users can only read it. An Operation with the action RestoreBackup restores from it.
 */
export interface RestorePoint {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: RestorePointSpec;
  status?: RestorePointStatus | undefined;
}
/**
 * What the backup has of this namespace.
 */
export interface RestorePointSpec {
  /**
   * The BackupSchedule that took the backup.
   */
  schedule: string;
  /**
   * When the backup started.
   */
  takenAt: string;
  /**
   * Internal. The UID of this namespace, so that the object is never created in a later one of the same name.
   */
  namespaceUID: string;
  /**
   * True if the backup is of a former namespace of the same name, and the annotation muster.dev/inherit-backups of the schedule gives this one access to it.
   */
  inherited?: boolean | undefined;
  /**
   * The instances and volumes, in the order of their kinds and names.
   *
   * @maxItems 4000
   */
  items: RestorePointItem[];
  /**
   * How many more items the backup has than fit into the list. Only an administrator can restore those.
   */
  omittedItems?: number | undefined;
}
/**
 * One instance or volume.
 */
export interface RestorePointItem {
  /**
   * Its kind.
   */
  kind: 'Instance' | 'StorageVolume';
  /**
   * Its name at the time of the backup.
   */
  name: string;
  /**
   * The UID that it had before any rename or restore. Absent in a point of an earlier release.
   */
  identity?: string | undefined;
  /**
   * The size of its packed disk.
   */
  sizeBytes?: number | undefined;
  capture?: RestorePointItemCapture | undefined;
  /**
   * True if its disk could not be saved, so that it cannot be restored from this backup.
   */
  missing?: boolean | undefined;
}
/**
 * What the cluster reports.
 */
export interface RestorePointStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is true, and its message counts the items.
   */
  conditions?: Condition[] | undefined;
}
export type RestorePointItemCapture = InstanceStatusStandbyCopyCapture;
