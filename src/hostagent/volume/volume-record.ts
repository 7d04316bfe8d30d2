import type { StorageVolumeRestore } from '../../api/generated/storage-volume.ts';

/** What this host has made. */
export interface VolumeRecord {
  readonly pool: string;
  /** Once true, a volume that is not there is missing, not new. */
  readonly isMade: boolean;
  /** The `status.epoch` at which these files are the volume. */
  readonly epoch?: number | undefined;
  /** The instance whose move brings it here, until the volume is this member's. Empty if it moves alone. */
  readonly arrivesWith?: string | undefined;
  /** A copy that a move has left, and whose removal has begun. */
  readonly isDiscarded?: true;
  /** As it was limited last; absent also after it went back to a snapshot, which may have had another limit. */
  readonly sizeBytes?: number | undefined;
  /** What its `spec.restore` said when that was last carried out, or when it was made. */
  readonly restored?: StorageVolumeRestore | undefined;
}
