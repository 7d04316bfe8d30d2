import type { StorageVolumeRestore, StorageVolumeSpec } from '../../api/generated/storage-volume.ts';
import type { Fit } from './check-fit.ts';

/** This host's record of a volume. */
export interface VolumeRecord {
  readonly pool: string;
  /** Once true, an absent volume is reported as missing and never recreated. */
  readonly isMade: boolean;
  /** The `status.epoch` for which these files are current. */
  readonly epoch?: number | undefined;
  /** The instance whose move brings the volume here, until the handover. Empty if it moves alone. */
  readonly arrivesWith?: string | undefined;
  /**
   * The live move of the volume's instance has opened the volume here, in a shared pool. `epoch` is the one
   * from before the handover.
   */
  readonly isJoined?: true;
  /** A copy left by a move, whose removal has started. */
  readonly isDiscarded?: true;
  /** For the manifest of a stray. */
  readonly createdAt?: string | undefined;
  readonly contentType?: StorageVolumeSpec['contentType'];
  /** The last limit applied. Cleared by a restore, because the snapshot may have had another. */
  readonly sizeBytes?: number | undefined;
  /** See `checkFit`. Absent until the volume has been measured. */
  readonly fit?: Fit | undefined;
  /** The value of `spec.restore` that was last applied, or that was present at creation. */
  readonly restored?: StorageVolumeRestore | undefined;
}
